// SPDX-License-Identifier: Apache-2.0

// This file lists every socket of a cluster without logins, and tries each from a host outside gust.trusted.networks.

package goworker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	federationPort = 6629
	streamsPort    = 6630
	statesPort     = 6631
	drpcHTTPPort   = 3774
	// closesWithin is shorter than any listener waits for a silent client, so only the check closes a connection that soon.
	closesWithin = 8 * time.Second
)

// fenced has two sites. eu has its supervisor on "one" and all other daemons on "hub", and us is all on "us".
type fenced struct {
	*named
	us *gustcluster.Site
}

func newFenced(t *testing.T) *fenced {
	t.Helper()
	network := netns.New(t, "hub", "one", "us", "outsider")
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	f := &fenced{named: &named{network: network, hosts: filepath.Join(t.TempDir(), "hosts")}}
	f.rig = &rig{t: t, dir: dir, out: t.TempDir(), seeds: []string{network.Hosts["hub"]}}
	f.writeHosts()
	on := func(machine string) []string {
		return append(network.Under()[machine], "unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, f.hosts)
	}
	testbed.Must(t, sites.NewIdentity(dir, "eu"), sites.NewIdentity(dir, "us"))
	prepare := func(site, center, supervisor, peer, peerHost string) *gustcluster.Site {
		certificate, key := sites.Files(dir, site)
		ofPeer, _ := sites.Files(dir, peer)
		under := map[string][]string{supervisor: on(supervisor)}
		for _, daemon := range []string{gustcluster.ZooKeeper, gustcluster.Nimbus, gustcluster.Gateway, gustcluster.UI, gustcluster.DRPC, "logviewer"} {
			under[daemon] = on(center)
		}
		return gustcluster.Prepare(t, gustcluster.Options{
			Dir: filepath.Join(dir, site), Slots: 1, Center: network.Hosts[center], Under: under, Supervisors: map[string]string{supervisor: netns.Name(supervisor)},
			More: append(quick(),
				fmt.Sprintf("gust.trusted.networks: [%s, %s, %s/32]", network.Center, network.Hosts[center], network.Hosts[supervisor]),
				"gust.site.name: "+site, "gust.site.certificate: "+certificate, "gust.site.key: "+key,
				fmt.Sprintf(`gust.federation.peers: [{name: %s, address: "%s:%d", certificate: %q, may: [run]}]`, peer, netns.Name(peerHost), federationPort, ofPeer),
				fmt.Sprint("gust.gateway.streams.port: ", streamsPort), fmt.Sprint("gust.gateway.states.port: ", statesPort)),
		})
	}
	f.site = prepare("eu", "hub", "one", "us", "us")
	f.us = prepare("us", "us", "us", "eu", "hub")
	f.port = f.site.NimbusPort
	t.Cleanup(func() { f.end(func() error { return errors.Join(f.site.Stop(), f.us.Stop()) }) })
	for _, site := range []*gustcluster.Site{f.us, f.site} {
		testbed.Must(t, site.Start(t.Context()), site.StartDaemon(t.Context(), gustcluster.Gateway))
	}
	testbed.Must(t, f.site.WriteConfOf(gustcluster.DRPC), f.site.WriteConfOf("logviewer"))
	testbed.Must(t, f.site.StartDaemon(t.Context(), gustcluster.UI), f.site.StartDaemon(t.Context(), gustcluster.DRPC))
	viewer, err := f.site.LaunchCommand("logviewer", []string{f.site.Binary, "logviewer"})
	testbed.Must(t, err)
	f.await("the logviewer", func() bool {
		testbed.Must(t, viewer.Ended())
		return slices.Contains(f.openPorts("hub"), f.site.LogviewerPort)
	})
	return f
}

// openPorts returns the ports of a machine that listen beyond loopback.
func (f *fenced) openPorts(machine string) (ports []int) {
	for _, address := range f.network.Listening(machine) {
		host, port, err := net.SplitHostPort(address)
		testbed.Must(f.t, err)
		number, err := strconv.Atoi(port)
		testbed.Must(f.t, err)
		if !trust.IsLoopback(host) {
			ports = append(ports, number)
		}
	}
	return ports
}

// exchange sends some bytes, and returns the answer. isClosed says that the server has ended the connection.
func (f *fenced) exchange(from, machine string, port int, send string) (answer []byte, isClosed bool) {
	f.t.Helper()
	conn, err := f.network.Dial(f.t.Context(), from, net.JoinHostPort(f.network.Hosts[machine], strconv.Itoa(port)))
	testbed.Must(f.t, err)
	defer conn.Close() //nolint:errcheck // All has been read.
	testbed.Must(f.t, conn.SetDeadline(time.Now().Add(closesWithin)))
	_, _ = io.WriteString(conn, send) // The server may have closed it already.
	answer, err = io.ReadAll(conn)
	return answer, !errors.Is(err, os.ErrDeadlineExceeded)
}

// givesNothing tries each port of a machine. A port that this function does not know must close the connection unread.
func (f *fenced) givesNothing(machine string) {
	f.t.Helper()
	const get = "GET /api/v1/cluster/configuration HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
	for _, port := range f.openPorts(machine) {
		switch port {
		case f.site.UIPort, f.site.LogviewerPort, drpcHTTPPort:
			answer, _ := f.exchange("outsider", machine, port, get)
			if !bytes.HasPrefix(answer, []byte("HTTP/1.1 403")) || !bytes.Contains(answer, []byte("which lack "+f.network.Hosts["outsider"])) {
				f.t.Errorf("%s:%d answers an outsider with %.300q", machine, port, answer)
			}
		case federationPort, streamsPort, statesPort, f.site.PeersPort("one"): // These have logins, and may send a challenge.
			const challenge = 64
			if answer, isClosed := f.exchange("outsider", machine, port, strings.Repeat(get, 100)); len(answer) > challenge || !isClosed {
				f.t.Errorf("%s:%d answers a failed login with %.300q, and closes: %t", machine, port, answer, isClosed)
			}
		default:
			if answer, isClosed := f.exchange("outsider", machine, port, ""); len(answer) > 0 || !isClosed {
				f.t.Errorf("%s:%d answers an outsider with %.300q, and closes: %t", machine, port, answer, isClosed)
			}
		}
	}
}

func TestAnOutsiderGetsNothingFromAnyPort(t *testing.T) {
	f := newFenced(t)
	slot := f.site.SlotPorts("one")[0]
	for engine, conf := range map[string]map[string]any{
		"Go":       {},
		"Java":     {config.GustTopologyWorkerEngine: "java", config.GustWorkerJavaFast: false},
		"FastPath": {config.GustTopologyWorkerEngine: "java"},
	} {
		t.Log(engine)
		conf[config.GustTopologySites] = map[string]any{"*": "eu", "count": "us"}
		conf[config.TopologyMaxSpoutPending] = 50
		conf[config.GustTrustedNetworks] = []any{"0.0.0.0/0"} // A topology cannot open its ports.
		conf[config.TopologyWorkerChildopts] = "-Dgust.trusted.networks=0.0.0.0/0"
		f.submit(conf)
		f.goesOn()
		const daemonsOfHub = 10 // ZooKeeper, Nimbus, the page, the logviewer, and three each of DRPC and the gateway
		hub := f.openPorts("hub")
		one := f.openPorts("one")
		if len(hub) < daemonsOfHub || !slices.Contains(one, slot) {
			t.Fatalf("some ports are not open: %v and %v", hub, one)
		}
		f.givesNothing("hub")
		f.givesNothing("one")

		worker := f.workerOn("one")
		for _, stray := range []string{strings.Repeat("\x00", 8), "\x00\x01\x00\x00\x00\x03\xff\xff\xff", "\x00\x63\x00\x00\x00\x02\x63\x63"} {
			conn, err := f.network.Dial(t.Context(), "hub", net.JoinHostPort(f.network.Hosts["one"], strconv.Itoa(slot)))
			testbed.Must(t, err)
			_, err = io.WriteString(conn, stray)
			testbed.Must(t, err)
			f.goesOn()
			testbed.Must(t, conn.Close())
		}
		if f.workerOn("one").PID != worker.PID {
			t.Errorf("stray bytes have ended the worker\n%s", f.logs())
		}
		testbed.Must(t, f.site.KillTopology(t.Context(), name))
		f.await("the workers to end", func() bool { return len(f.children()) == 0 && !slices.Contains(f.openPorts("one"), slot) })
	}
	if log := f.site.Daemon(gustcluster.Nimbus).Output(); strings.Count(log, f.network.Hosts["outsider"]) == 0 {
		t.Error("the log of Nimbus does not name the outsider")
	}
	f.namesARefusedMachine()
}

// namesARefusedMachine restarts Nimbus with a list that lacks the supervisor's machine.
func (f *fenced) namesARefusedMachine() {
	ctx := f.t.Context()
	testbed.Must(f.t, f.site.Kill(gustcluster.Nimbus))
	testbed.Must(f.t, f.site.StartDaemon(ctx, gustcluster.Nimbus, "-c", "gust.trusted.networks="+f.network.Center))
	f.await("a problem that names the machine", func() bool {
		var overview monitor.Overview
		err := f.ask(func(ctx context.Context, n *leader.Nimbus) (err error) {
			overview, err = monitor.GetOverview.Ask(ctx, n.NimbusClient, monitor.Query{})
			return err
		})
		return err == nil && slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool {
			return p.Kind == monitor.ProblemHostRefused && p.Host == netns.Name("one")
		})
	})
}

func TestAClusterOfOneMachineKeepsToLoopback(t *testing.T) {
	testbed.NeedProgram(t, "ss", "make setup")
	r, site := newSiteRig(t, "storm.local.hostname: null")
	testbed.Must(t, site.StartDaemon(t.Context(), gustcluster.UI))
	r.submit(map[string]any{config.TopologyWorkers: 2, config.GustTopologyWorkerEngine: "java", config.TopologyMaxSpoutPending: 50})
	r.goesOn()
	workers, err := site.Workers()
	testbed.Must(t, err)
	pids := []int{workers[0].PID, workers[1].PID}
	for _, daemon := range site.Daemons() {
		pids = append(pids, daemon.PID())
	}
	sockets, err := exec.CommandContext(t.Context(), "ss", "--no-header", "--listening", "--tcp", "--numeric", "--processes").Output()
	testbed.Must(t, err)
	for _, pid := range pids {
		own := regexp.MustCompile(fmt.Sprintf(`(?m)^.*pid=%d,.*$`, pid)).FindAllString(string(sockets), -1)
		if len(own) == 0 || slices.ContainsFunc(own, func(socket string) bool { return !strings.Contains(socket, "127.0.0.1") }) {
			t.Errorf("process %d listens on %q", pid, own)
		}
	}

	t.Log("A supervisor that is told to listen further does not start, and leaves the workers alone.")
	testbed.Must(t, site.Kill("one"))
	refused, err := site.Launch("one", "--bind", "0.0.0.0")
	testbed.Must(t, err)
	r.await("the supervisor to end", func() bool { return refused.Ended() != nil })
	for _, remedy := range []string{"gust secure init", "gust.trusted.networks: ["} {
		if !strings.Contains(refused.Output(), remedy) {
			t.Errorf("the refusal lacks %q:\n%s", remedy, refused.Output())
		}
	}
	testbed.Must(t, site.StartDaemon(t.Context(), "one"))
	r.goesOn()
	now, err := site.Workers()
	testbed.Must(t, err)
	if !slices.ContainsFunc(now, func(w gustcluster.Worker) bool { return w.PID == pids[0] }) {
		t.Errorf("the workers were %v, and are %v", workers, now)
	}
}
