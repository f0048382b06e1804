// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starts the two sites, and runs commands against the home.

package routine

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	homeName   = "hq"
	regionName = "eu"
	// commandLimit bounds a command. An update waits until the new version has proved healthy.
	commandLimit = 5 * time.Minute
)

// machines returns the hosts of the home's supervisors.
func machines() []string { return []string{"one", "two", "three"} }

// cluster is a home on three hosts with names, and a region on loopback.
type cluster struct {
	t            *testing.T
	dir          string
	network      *netns.Network
	home, region *gustcluster.Site
}

func startCluster(t *testing.T) *cluster {
	t.Helper()
	gustcluster.Need(t, testbed.JVMBudget)
	c := &cluster{t: t, dir: t.TempDir(), network: netns.New(t, machines()...)}
	ports, err := testbed.Ports(2)
	testbed.Must(t, err, sites.NewIdentity(c.dir, homeName), sites.NewIdentity(c.dir, regionName))

	home := c.siteOptions(homeName, ports[0], regionName, ports[1])
	c.network.Place(&home)
	c.home = c.startSite(home)
	testbed.Must(t, c.home.StartDaemon(t.Context(), gustcluster.UI))

	region := c.siteOptions(regionName, ports[1], homeName, ports[0])
	region.Supervisors = map[string]string{gustcluster.Supervisor: "localhost"}
	c.region = c.startSite(region)
	return c
}

// siteOptions has gust's defaults, except that the workers' JVMs spare a small machine their optimizing compiler.
func (c *cluster) siteOptions(name string, port int, peer string, peerPort int) gustcluster.Options {
	const gatewayPorts = 10
	first, err := testbed.PortRanges(1, gatewayPorts)
	testbed.Must(c.t, err)
	certificate, key := sites.Files(c.dir, name)
	peerCertificate, _ := sites.Files(c.dir, peer)
	return gustcluster.Options{Dir: filepath.Join(c.dir, name), Binary: *binary, Slots: 4, JVMs: gustcluster.NoJVMs, More: []string{
		gustcluster.ReplacesEarly,
		`worker.childopts: "-Xmx%HEAP-MEM%m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"`,
		"gust.site.name: " + name,
		"gust.site.certificate: " + certificate,
		"gust.site.key: " + key,
		fmt.Sprintf("gust.gateway.ports: [%d, %d]", first[0], first[0]+gatewayPorts-1),
		fmt.Sprint("gust.federation.port: ", port),
		fmt.Sprintf(`gust.federation.peers: [{name: %s, address: "localhost:%d", certificate: %q, may: [run]}]`, peer, peerPort, peerCertificate),
	}}
}

func (c *cluster) startSite(o gustcluster.Options) *gustcluster.Site {
	site := gustcluster.Prepare(c.t, o)
	testbed.Must(c.t, site.Start(c.t.Context()))
	testbed.Must(c.t, site.StartDaemon(c.t.Context(), gustcluster.Gateway))
	return site
}

// gust runs a command against the home, and returns its standard output. An error has the rest of its output.
func (c *cluster) gust(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.home.Binary, args...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+c.home.ClientConf(), "STORM_HOME="+c.home.Home)
	out, err := cmd.Output()
	if exit, failed := errors.AsType[*exec.ExitError](err); failed {
		err = fmt.Errorf("gust %.200s: %w\n%s%s", fmt.Sprint(args), err, out, exit.Stderr)
	}
	return string(out), err
}

// command runs a command that must succeed.
func (c *cluster) command(args ...string) string {
	c.t.Helper()
	out, err := c.gust(c.t.Context(), args...)
	if err != nil {
		c.t.Fatalf("%v\n%s", err, c.explain())
	}
	return out
}

// explain returns the cluster's problems and events.
func (c *cluster) explain() string {
	top, topErr := c.gust(c.t.Context(), "top", "--once")
	events, eventsErr := c.gust(c.t.Context(), "events")
	if err := errors.Join(topErr, eventsErr); err != nil {
		return err.Error()
	}
	return top + events
}

// status returns the status of a topology, or "" if it does not run.
func (c *cluster) status(name string) (string, error) {
	info, err := c.home.Info(c.t.Context())
	if err != nil {
		return "", err
	}
	for _, topology := range info.Topologies {
		if topology.Name == name {
			return topology.Status, nil
		}
	}
	return "", nil
}

func (c *cluster) wait(what string, holds func() (bool, error)) error {
	return testbed.Poll{Limit: patience, Every: 500 * time.Millisecond}.Wait(c.t.Context(), what, holds)
}

func (c *cluster) await(what string, holds func() (bool, error)) {
	c.t.Helper()
	if err := c.wait(what, holds); err != nil {
		c.t.Fatalf("%v\n%s", err, c.explain())
	}
}

// buildJar compiles a source in testdata against Storm and further libraries, and returns the JAR of its classes.
func (c *cluster) buildJar(source string, libraries ...string) string {
	classes := c.t.TempDir()
	jar := filepath.Join(c.t.TempDir(), "topology.jar")
	path := strings.Join(append(libraries, filepath.Join(c.home.Home, "lib-worker", "*")), ":")
	for _, argv := range [][]string{
		{"javac", "-proc:none", "-d", classes, "-cp", path, filepath.Join("testdata", source)},
		{"jar", "cf", jar, "-C", classes, "."},
	} {
		if said, err := exec.CommandContext(c.t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
			c.t.Fatalf("%s: %v\n%s", argv[0], err, said)
		}
	}
	return jar
}
