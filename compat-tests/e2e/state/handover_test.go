// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has planned moves of Java workers with state, and processes that are killed in the middle of them.

package state

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/rpc"
)

// newMovable runs the topology on two of three machines. No tuple times out by itself within the limit of a test.
func newMovable(t *testing.T, more ...string) *machines {
	t.Helper()
	m := newMachinesWith(t, []string{"gust.nimbus.detection.timeout.secs: 15"}, "one", "two", "three")
	m.submit(append(more, "topology.message.timeout.secs=3600", "topology.max.spout.pending=30")...)
	m.acked(100)
	return m
}

// idle is the machine without a worker.
func (m *machines) idle() string {
	m.t.Helper()
	busy := m.busy()
	return slices.DeleteFunc([]string{"one", "two", "three"}, func(name string) bool { return slices.Contains(busy, name) })[0]
}

// move asks for the worker of a component to go to a machine, and gives where the answer will come.
func (m *machines) move(component, to string) <-chan error {
	m.t.Helper()
	id, err := m.site.SupervisorID(to)
	if err != nil {
		m.t.Fatal(err)
	}
	nimbus, err := leader.Dial(m.ctx, leader.Config{
		Seeds: []string{"localhost"}, Port: m.site.NimbusPort, RPC: rpc.ClientConfig{ConnectTimeout: boltsLimit, CallTimeout: boltsLimit},
	})
	if err != nil {
		m.t.Fatal(err)
	}
	answer := make(chan error, 1)
	go func() {
		_, err := move.Ask(m.ctx, nimbus.NimbusClient, move.Request{Topology: "keyed", Component: component, To: id})
		answer <- errors.Join(err, nimbus.Close())
	}()
	return answer
}

// nth waits for so many events of a kind and gives the last.
func (m *machines) nth(n int, kind cluster.EventKind) cluster.Event {
	m.t.Helper()
	m.await("the event "+string(kind), func() bool { return len(m.events(kind)) >= n })
	return m.events(kind)[n-1]
}

func (m *machines) logged(daemon, what string) bool {
	m.t.Helper()
	text, err := os.ReadFile(m.site.Daemon(daemon).Log)
	if err != nil {
		m.t.Fatal(err)
	}
	return strings.Contains(string(text), what)
}

func (m *machines) signal(daemon string, signal syscall.Signal) {
	m.t.Helper()
	if err := syscall.Kill(m.site.Daemon(daemon).PID(), signal); err != nil {
		m.t.Fatal(err)
	}
}

// Both workers are moved and then killed in turn: the one with the checkpoint spout and the one without.
func TestPlannedMovesWithoutReplicas(t *testing.T) {
	m := newMovable(t, "gust.state.copies=0")
	for _, component := range []string{"amounts", "numbers"} {
		to := m.idle()
		if err := <-m.move(component, to); err != nil {
			t.Fatal(err)
		}
		t.Logf("%s moved: no ack for %v", component, m.pause(90))
		if !m.logged(to, "state is mirrored for a move") || !m.logged(to, "warm standby JVM started") || m.logged(to, "state was recovered from its replicas") {
			t.Errorf("%s did not get ready before the switch:\n%s", to, m.gust("events"))
		}
	}
	workers, err := m.site.Workers()
	if err != nil || len(workers) != 2 {
		t.Fatalf("workers %+v, %v", workers, err)
	}
	for _, w := range workers {
		if err := w.Kill(); err != nil {
			t.Fatal(err)
		}
		t.Logf("worker on %s killed: no ack for %v", w.Supervisor, m.pause(90))
	}
	m.acked(numbers)
	m.judge(m.killWorkers)
}

func TestPlannedMovesAreGivenUp(t *testing.T) {
	m := newMovable(t)
	busy, to := m.busy(), m.idle() // before a twin looks like a worker
	state, err := m.site.State(m.ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	restart := func(daemon string) {
		if err := m.site.StartDaemon(m.ctx, daemon); err != nil {
			t.Fatal(err)
		}
	}
	for i, fault := range []struct {
		why           string
		strike, after func(from string)
	}{
		{"the nimbus that announced it", func(string) {
			m.site.Daemon(gustcluster.Nimbus).Kill()
			m.signal(to, syscall.SIGCONT)
			restart(gustcluster.Nimbus)
		}, func(string) {}},
		{"the target is unreachable", func(string) { m.site.Daemon(to).Kill() }, func(string) { restart(to) }},
		{"the source", func(from string) { m.lose(from); m.signal(to, syscall.SIGCONT) }, func(string) {}},
	} {
		m.pause(90)
		m.await("all supervisors to keep state", func() bool {
			peers, err := statestore.New(state).Hosts(m.ctx)
			return err == nil && len(peers) == 3
		})
		m.signal(to, syscall.SIGSTOP) // so that the move cannot be over before the fault
		answer := m.move("amounts", to)
		port := int(m.nth(i+1, cluster.MoveAnnounced).Moves[0].From.Port)
		from := busy[slices.IndexFunc(busy, func(name string) bool { return slices.Contains(m.site.SlotPorts(name), port) })]
		fault.strike(from)
		if e, err := m.nth(i+1, cluster.MoveGivenUp), <-answer; err == nil || !strings.Contains(e.Why, fault.why) {
			t.Fatalf("%s: answer %v, after these events:\n%s", fault.why, err, m.gust("events"))
		}
		fault.after(from)
	}
	m.acked(numbers)
	m.judge(m.killWorkers)
}
