// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file brings a supervisor back with its id and another address, before it counts as lost.

package goworker

import (
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestWorkersFollowASupervisorToAnotherAddress(t *testing.T) {
	for engine, conf := range map[string]map[string]any{
		"Go":       {},
		"Java":     {config.GustTopologyWorkerEngine: "java", config.GustWorkerJavaFast: false},
		"FastPath": {config.GustTopologyWorkerEngine: "java"},
	} {
		t.Run(engine, func(t *testing.T) {
			n := newNamed(t)
			conf[config.TopologyWorkers] = 2
			conf[config.TopologyMaxSpoutPending] = 50
			n.submit(conf)
			n.goesOn()
			survivor := n.workerOn("one")

			t.Log("the name stays")
			n.move("two", func(string) {})
			n.goesOn()
			t.Log("the address becomes the name")
			n.move("two", func(address string) { n.site.Supervisors["two"] = address })
			n.goesOn()
			if now := n.workerOn("one"); now.PID != survivor.PID {
				t.Errorf("the worker of the other supervisor has been restarted\n%s", n.logs())
			}
		})
	}
}

func newNamed(t *testing.T) *named {
	t.Helper()
	network := netns.New(t, "one", "two")
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	n := &named{network: network, hosts: filepath.Join(t.TempDir(), "hosts")}
	n.rig = &rig{t: t, dir: dir, out: t.TempDir(), seeds: []string{network.Center}}
	n.writeHosts()
	under := network.Under()
	for _, daemon := range []string{"one", "two", gustcluster.Nimbus} {
		under[daemon] = append(under[daemon], "unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, n.hosts)
	}
	n.site = gustcluster.Prepare(t, gustcluster.Options{
		Dir: dir, Slots: 1, Center: network.Center, Under: under, Supervisors: map[string]string{"one": "one.test", "two": "two.test"},
		More: append(quick(), "gust.nimbus.detection.timeout.secs: 25", "task.refresh.poll.secs: 1"),
	})
	n.port = n.site.NimbusPort
	t.Cleanup(func() { n.end(n.site.Stop) })
	testbed.Must(t, n.site.Start(t.Context()))
	return n
}

// move restarts a machine at another address. It changes the address first, so that no peer sees a connection end.
func (n *named) move(supervisor string, beforeStart func(address string)) {
	n.t.Helper()
	worker := n.workerOn(supervisor)
	address := n.network.Renumber(supervisor)
	testbed.Must(n.t, n.site.Kill(supervisor))
	testbed.Must(n.t, worker.Kill())
	n.writeHosts()
	beforeStart(address)
	testbed.Must(n.t, n.site.WriteConfOf(supervisor))
	testbed.Must(n.t, n.site.StartDaemon(n.t.Context(), supervisor))
}
