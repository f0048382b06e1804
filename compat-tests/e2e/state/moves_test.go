// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has stateful bolts change machines that are all well: off a slow one, and by a rebalance. That takes ten minutes, so that only
// "make compat" runs it.

package state

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// events are those of a kind that "gust events" tells.
func (m *machines) events(kind cluster.EventKind) []cluster.Event {
	m.t.Helper()
	var all []cluster.Event
	if err := json.Unmarshal([]byte(m.gust("events", "--json")), &all); err != nil {
		m.t.Fatal(err)
	}
	return slices.DeleteFunc(all, func(e cluster.Event) bool { return e.Kind != kind })
}

// slow makes a machine slow for the tasks of "ids".
func (m *machines) slow(name string) {
	m.t.Helper()
	dir := filepath.Join(m.out, "slow")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		m.t.Fatal(err)
	}
	for _, port := range m.site.SlotPorts(name) {
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(port)), nil, 0o600); err != nil {
			m.t.Fatal(err)
		}
	}
}

// pause is the longest time without an ack from now until so many more numbers are acked.
func (m *machines) pause(more int) time.Duration {
	m.t.Helper()
	acks := func() int { return len(m.book().Verb("numbers", "acked")) }
	known, last := acks(), time.Now()
	var longest time.Duration
	enough := min(known+more, numbers)
	m.await("acks after a pause", func() bool {
		now := acks()
		longest = max(longest, time.Since(last))
		if now > known {
			known, last = now, time.Now()
		}
		return known >= enough
	})
	return longest
}

func TestBoltsLeaveSlowMachine(t *testing.T) {
	// On a starved machine a supervisor could be taken for lost, which moves workers too.
	m := newMachinesWith(t, []string{"gust.nimbus.detection.timeout.secs: 30"}, "one", "two", "three")
	m.submit("gust.straggler.policy=move", "compat.pause.ms=5", "topology.max.spout.pending=50", "topology.message.timeout.secs=15")
	defer func() {
		if t.Failed() {
			t.Log(m.gust("events"))
		}
	}()
	m.acked(100)
	slow := m.busy()[0]
	m.slow(slow)
	state, err := m.site.State(m.ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	m.await("a worker to leave the slow machine", func() bool {
		events, err := state.Events(m.ctx)
		return err == nil && slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Kind == cluster.ExecutorsMoved })
	})
	moving := m.pause(200)
	moves := m.events(cluster.ExecutorsMoved)
	found := m.events(cluster.StragglerFound)
	if len(found) != 1 || found[0].Straggler.Component != "ids" || found[0].Straggler.Cause != "slow machine" {
		t.Errorf("stragglers: %+v", found)
	}
	if ports := m.site.SlotPorts(slow); !slices.Contains(ports, int(moves[0].Moves[0].From.Port)) || slices.Contains(ports, int(moves[0].Moves[0].To.Port)) {
		t.Errorf("moved %+v off %s with the ports %v", moves[0], slow, ports)
	}
	workers, err := m.site.Workers()
	at := slices.IndexFunc(workers, func(w gustcluster.Worker) bool { return w.Port == int(moves[0].Moves[0].To.Port) })
	if err != nil || at < 0 {
		t.Fatalf("workers %+v, moved %+v, %v", workers, moves[0], err)
	}
	if err := workers[at].Kill(); err != nil {
		t.Fatal(err)
	}
	restart := m.pause(200)
	t.Logf("no ack for %v in the move, for %v when the worker was killed", moving, restart)
	m.acked(numbers)
	m.judge(m.killWorkers)
	if moves := m.events(cluster.ExecutorsMoved); len(moves) != 1 {
		t.Errorf("moved more than once: %+v", moves)
	}
}

// TestBoltsRebalance has all bolts go to one worker and away again. Their old machines live, so nothing may be lost even without copies.
func TestBoltsRebalance(t *testing.T) {
	for _, copies := range []string{"0", "1"} {
		t.Run(copies, func(t *testing.T) {
			m := newMachines(t, "one", "two", "three")
			m.submit("gust.state.copies="+copies, "topology.message.timeout.secs=15")
			m.acked(numbers / 6)
			m.busy()
			m.storm("rebalance", "keyed", "-w", "0", "-n", "1")
			m.acked(numbers * 3 / 6)
			m.await("the first rebalance to finish", func() bool { return strings.Contains(m.storm("list"), "ACTIVE") })
			m.storm("rebalance", "keyed", "-w", "0", "-n", "2")
			m.acked(numbers)
			if mirrored, recovered := m.events(cluster.MoveAnnounced), m.events(cluster.MoveByRecovery); len(mirrored) == 0 || len(recovered) > 0 {
				t.Errorf("the states were not mirrored first: %+v, %+v", mirrored, recovered)
			}
			m.judge(m.killWorkers)
		})
	}
}
