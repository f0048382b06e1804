// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file loses the machine of a topology's only worker: how soon that is noticed, and where its large states go.

package state

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

// submitAlone runs the topology in one worker, and gives its machine once its states have copies.
func (m *machines) submitAlone(more ...string) string {
	m.t.Helper()
	more = append(more, "topology.workers=1", "topology.max.spout.pending=300", "topology.message.timeout.secs=15")
	if err := m.site.JavaSubmit(m.ctx, keyedState, m.args(more...)...); err != nil {
		m.t.Fatal(err)
	}
	m.acked(1)
	m.copied(1)
	workers, err := m.site.Workers()
	if err != nil || len(workers) != 1 {
		m.t.Fatalf("workers %+v, %v", workers, err)
	}
	return workers[0].Supervisor
}

func TestDetectionInOneSecond(t *testing.T) {
	names := []string{"one", "two", "three"}
	network := netns.New(t, names...)
	m := newMachinesOn(t, network, []string{"gust.nimbus.detection.timeout.secs: 1"}, names...)
	owner := m.submitAlone()
	network.Cut(owner)
	cut := time.Now()
	m.await("three times the detection timeout to pass", func() bool { return time.Since(cut) > 3*time.Second })
	if lost := m.events(cluster.SupervisorLost); len(lost) > 0 {
		t.Fatalf("a machine that its peers reach is given up: %+v", lost)
	}
	network.Unplug(owner)
	unplugged := time.Now()
	took := time.UnixMilli(m.nth(1, cluster.SupervisorLost).Time).Sub(unplugged)
	if t.Logf("given up after %v", took); took > 2*time.Second {
		t.Error("that is too late")
	}
	m.lose(owner)
	m.acked(numbers)
	m.replaysExplain(m.judge(m.killWorkers))
}

func TestLargeStatesOfOneWorkerGoToTwoMachines(t *testing.T) {
	const size = 2 << 20
	w := &writer{machines: newMachines(t, "one", "two", "three", "four"), truth: map[string]string{}}
	owner := w.submitAlone("gust.state.spread.mb=3")
	state, err := w.site.State(w.ctx)
	w.must(err)
	defer state.Close()
	records, _, err := statestore.New(state).Records(w.ctx)
	w.must(err)
	// A further state for each of the two tasks of "ids", as a window would have.
	large := stateapi.Definition{Name: records[0].Def.Name, Tasks: 2, Shards: 8, Encoder: "bytes"}
	large.Component = "ids/large"
	for large.Task = range large.Tasks {
		w.state, err = client.Open(w.ctx, client.Config{Socket: filepath.Join(w.memory(owner), "state.sock"), Wait: time.Minute}, large)
		w.must(err)
		w.noise("noise", size)
		w.commit()
		w.must(w.state.Close())
	}
	// holders counts the machines that report so many of these states in full size.
	holders := func(states int) (n int) {
		reports, err := statestore.New(state).Inventories(w.ctx)
		w.must(err)
		for _, r := range reports {
			if slices.ContainsFunc(r.Components, func(c statestore.StateComponent) bool {
				return c.Component == large.Component && len(c.Here) == states && c.Bytes >= uint64(states*size)
			}) {
				n++
			}
		}
		return n
	}
	w.await("the sizes to be told", func() bool { return holders(2) == 1 })
	w.copied(1)
	w.lose(owner)
	w.busy()
	w.await("two machines to have one each", func() bool { return holders(1) == 2 })
	w.acked(numbers)
	w.replaysExplain(w.judge(w.killWorkers))
}
