// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file replaces the leading Nimbus under a topology with keyed state.

package state

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// startStandby starts a second Nimbus with the conf of the clients, and a directory and a port of its own.
func (m *machines) startStandby(port int) *testbed.Process {
	m.t.Helper()
	binary, err := testbed.Binary()
	home, err2 := testbed.Home()
	if err := errors.Join(err, err2); err != nil {
		m.t.Fatal(err)
	}
	dir := m.t.TempDir()
	standby, err := testbed.Start(testbed.Command{
		Name: "standby", Log: filepath.Join(dir, "out"), Env: []string{"STORM_HOME=" + home, "STORM_CONF_DIR=" + m.conf},
		Argv: []string{binary, "nimbus", "-c", fmt.Sprint("nimbus.thrift.port=", port), "-c", "storm.local.dir=" + dir},
	})
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(standby.Kill)
	return standby
}

// says waits until a process has logged something n times.
func (m *machines) says(p *testbed.Process, text string, n int) {
	m.t.Helper()
	m.await(p.Name+" to log "+text, func() bool { return strings.Count(p.Output(), text) >= n })
}

func TestKeyedStateGoesOnUnderANewLeader(t *testing.T) {
	ports, err := testbed.Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	m := newMachinesWith(t, []string{
		fmt.Sprintf(`nimbus.seeds: ["localhost", "localhost:%d"]`, ports[0]), "topology.min.replication.count: 2",
		"gust.nimbus.detection.timeout.secs: 15",
	}, "one", "two", "three")
	pids := func() []int {
		found, err := m.workers()
		if err != nil {
			t.Fatal(err)
		}
		return slices.Sorted(slices.Values(found))
	}
	standby := m.startStandby(ports[0])
	m.says(standby, "watching the port", 1)
	m.submit("topology.message.timeout.secs=3600", "topology.max.spout.pending=30")
	m.acked(100)
	before, idle := pids(), m.idle()

	m.site.Daemon(gustcluster.Nimbus).Kill()
	if err := os.RemoveAll(m.site.LocalDir(gustcluster.Nimbus)); err != nil {
		t.Fatal(err)
	}
	m.gust("storm", "list") // A command waits for the new leader.
	m.nth(1, cluster.NewLeader)
	empty, err := m.site.Launch(gustcluster.Nimbus)
	if err != nil {
		t.Fatal(err)
	}
	m.says(empty, "blob fetched", 3)

	standby.Signal(syscall.SIGSTOP)
	m.nth(2, cluster.NewLeader)
	standby.Signal(syscall.SIGCONT)
	m.says(standby, "standing by", 2)
	if after := pids(); !slices.Equal(before, after) {
		t.Errorf("the workers were %v, and are now %v", before, after)
	}

	// The target downloads the code from a Nimbus that has fetched it, and that Nimbus moves the state.
	if err := <-m.move("amounts", idle); err != nil {
		t.Fatal(err)
	}
	m.acked(numbers)
	m.judge(m.killWorkers)
}
