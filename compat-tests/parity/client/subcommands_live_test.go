// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares the standard output and the exit status of gust's storm and of Storm's classes, on one cluster.

package client

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	stormthrift "github.com/gust-stream/gust/thrift/storm"
)

func TestSubcommandsPrintWhatStormsClassesPrint(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	c := newClients(t)
	c.compareAll(t, idleComparisons())
	c.submit(t)
	c.compareAll(t, busyComparisons())
}

// clients are Storm's classes and gust's storm, with the same storm.yaml and the same Storm home.
type clients struct {
	cluster *gustcluster.Site
	classes *session
	names   []string // each name in angle brackets, followed by what it stands for
}

func newClients(t *testing.T) *clients {
	t.Helper()
	drpc, err := gustcluster.NewDRPCPorts()
	testbed.Must(t, err)
	cluster := gustcluster.NewDev(t, append(drpc.Conf("localhost"), gustcluster.StormWorkers)...)
	testbed.Must(t, cluster.Start(t.Context()))

	dir := t.TempDir()
	health := filepath.Join(dir, "health")
	testbed.Must(t, os.Mkdir(health, 0o755), os.WriteFile(filepath.Join(dir, "one"), []byte("this is one\n"), 0o644))
	testbed.Must(t, testbed.WriteProgram(filepath.Join(health, "check"), []byte("#!/bin/sh\ntest -e "+dir+"/healthy\n")))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 3*limit)
	t.Cleanup(cancel)
	classes, err := openSession(ctx, t, cluster, append(drpc.Conf("localhost"),
		"storm.zookeeper.servers: [localhost]",
		fmt.Sprint("storm.zookeeper.port: ", cluster.ZooKeeperPort),
		"storm.local.hostname: localhost",
		"storm.local.dir: "+filepath.Join(dir, "local"), // Storm's classes write there, so it is not the cluster's.
		"storm.log.dir: "+filepath.Join(dir, "logs"),
		"storm.health.check.dir: "+health,
		"storm.health.check.timeout.ms: 60000",
	)...)
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, classes.close()) })
	return &clients{cluster: cluster, classes: classes, names: []string{"<dir>", dir, "<jar>", testbed.Need(t, harness.Jar)}}
}

// submit starts the topology shout, and gives it an error with characters that Storm's JSON library escapes.
func (c *clients) submit(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	testbed.Must(t, c.cluster.JavaSubmit(ctx, "org.gust.compat.DrpcLinear", "shout", c.cluster.Dir))
	id, err := c.cluster.TopologyID(ctx, "shout")
	testbed.Must(t, err)
	code := filepath.Join(c.cluster.LocalDir(gustcluster.Dev), "supervisor", "stormdist", id, "stormcode.ser")
	c.names = append(c.names, "<id>", id, "<code>", code)

	state, err := c.cluster.State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	reported := &stormthrift.ErrorInfo{
		Error: "cannot read \"/data/<a&b>\"\n\tat Spout.open\n", ErrorTimeSecs: int32(time.Now().Unix()), Host: new("localhost"), Port: new(int32(1)),
	}
	testbed.Must(t, state.AddError(ctx, id, "spout", reported, 10))
	testbed.Until(t, "Nimbus to show the error", func() bool {
		out, _ := c.gust(t, "get-errors shout")
		return strings.Contains(out, "cannot read")
	})
}

func (c *clients) words(line string) []string {
	return strings.Fields(strings.NewReplacer(c.names...).Replace(line))
}

func (c *clients) compareAll(t *testing.T, comparisons []comparison) {
	t.Helper()
	for _, one := range comparisons {
		c.compare(t, one)
	}
}

func (c *clients) compare(t *testing.T, one comparison) {
	t.Helper()
	c.prepare(t, one)
	want, status := c.storm(t, one)
	if status != one.status {
		t.Errorf("storm %s: Storm's class exits with %d, want %d; it prints:\n%s", one.line, status, one.status, want)
	}
	if one.except == refusesUsage {
		status = 2
	}
	c.prepare(t, one)
	got, gotStatus := c.gust(t, one.line)
	if gotStatus != status {
		t.Errorf("storm %s exits with %d, want %d", one.line, gotStatus, status)
	}
	diff := cmp.Diff(stableLines(want, one.anyOrder), stableLines(got, one.anyOrder))
	switch {
	case one.except == "" && diff != "":
		t.Errorf("storm %s (-Storm +gust):\n%s", one.line, diff)
	case one.except != "" && diff == "":
		t.Errorf("storm %s prints what Storm does, so it needs no exception", one.line)
	case !regexp.MustCompile(one.prints).MatchString(got):
		t.Errorf("storm %s prints %q, want a match of %s", one.line, got, one.prints)
	}
}

// prepare gives both clients the same cluster to work on.
func (c *clients) prepare(t *testing.T, one comparison) {
	t.Helper()
	testbed.Poll{}.Check(t, "the end of a rebalance", func() (bool, error) {
		info, err := c.cluster.Info(t.Context())
		if err != nil {
			return false, err
		}
		return !slices.ContainsFunc(info.Topologies, func(s *stormthrift.TopologySummary) bool { return s.Status == "REBALANCING" }), nil
	})
	if one.given != "" {
		c.gust(t, one.given)
	}
}

// storm runs Storm's class. It leaves out the log's prefixes and the errors, which the manual lists as differences of all commands.
func (c *clients) storm(t *testing.T, one comparison) (out string, status int) {
	t.Helper()
	command := c.words(one.class)
	if len(command) == 1 {
		command = append(command, c.words(one.line)[1:]...)
	}
	out, status, err := c.classes.call(command)
	testbed.Must(t, err)
	if one.class == "ConfigValue" { // Storm's script does this.
		out = strings.Replace(out, "VALUE", command[1], 1)
	}
	const (
		uncaught = `^exception: (?s:.*)`
		logged   = `^(?:ERROR |(?:org\.apache\.storm\.\S+|NotAlive)Exception|Caused by: |\tat |\t\.\.\. ).*\n`
	)
	return regexp.MustCompile(`(?m)^INFO |`+uncaught+`|`+logged).ReplaceAllString(out, ""), status
}

// gust runs a line with gust's storm, and returns its standard output.
func (c *clients) gust(t *testing.T, line string) (out string, status int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, testbed.Gust(t), c.words(line)...)
	cmd.Args[0] = "storm"
	cmd.Env = append(os.Environ(), "STORM_HOME="+testbed.Need(t, testbed.Stock), "STORM_CONF_DIR="+c.classes.conf,
		"STORM_JAR_JVM_OPTS=-Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1")
	cmd.Stderr = t.Output()
	text, err := cmd.Output()
	if cmd.ProcessState == nil {
		t.Fatalf("storm %s: %v", line, err)
	}
	return string(text), cmd.ProcessState.ExitCode()
}

// stableLines hides the uptime and the name of an uploaded JAR, but keeps the widths of the columns.
func stableLines(out string, anyOrder bool) []string {
	out = regexp.MustCompile(`(?m)^(shout .{50})\d[\d ]{11}`).ReplaceAllString(out, "${1}<uptime>    ")
	out = regexp.MustCompile(`stormjar-\S+\.jar\n`).ReplaceAllString(out, "<upload>\n")
	lines := strings.Split(out, "\n")
	if anyOrder {
		slices.Sort(lines)
	}
	return lines
}
