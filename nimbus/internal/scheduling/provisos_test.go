// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

type noMigration struct{ Migration }

func (noMigration) Current() *model.Migration { return nil }

// The worker on "silent" may go early, and the one on "healthy" has results.
func TestAnEarlyReplacementRestartsNoWorkerWithResults(t *testing.T) {
	t.Parallel()
	counter := storm.ExecutorID{1, 1}
	splitter := storm.ExecutorID{2, 2}
	wc := &model.Topology{
		ID: "wc-1-1", Base: &storm.StormBase{NumWorkers: 2}, Code: &model.Code{Conf: config.Conf{}}, Executors: []storm.ExecutorID{counter, splitter},
		Assignment: &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{
			counter: {Node: "healthy", Port: []int64{6700}}, splitter: {Node: "silent", Port: []int64{6700}},
		}},
	}
	dead := map[storm.ExecutorID]bool{splitter: true}
	provisos := map[string]model.Proviso{wc.ID: {Early: dead, Spared: map[model.Slot]bool{{Node: "healthy", Port: 6700}: true}}}
	for name, tt := range map[string]struct {
		ports    []int32
		provisos map[string]model.Proviso
		moves    bool
	}{
		"FreeSlot":        {ports: []int32{6700, 6701}, provisos: provisos, moves: true},
		"NoFreeSlot":      {ports: []int32{6700}, provisos: provisos},
		"AfterStormsTime": {ports: []int32{6700}, moves: true},
	} {
		j := model.Verdict{Dead: map[string]map[storm.ExecutorID]bool{wc.ID: dead}, Provisos: tt.provisos}
		in := scheduler.Input{
			Supervisors: []scheduler.Supervisor{{ID: "healthy", Host: "healthy", Ports: tt.ports}},
			Topologies:  []scheduler.Topology{schedulerTopology(wc, j, false)},
		}
		sl := &Loop{Migration: noMigration{}}
		out, err := sl.scheduleWithProvisos(&in, []*model.Topology{wc}, j)
		testbed.Must(t, err)
		if got := out.Topologies[0]; got.Changed != tt.moves {
			t.Errorf("%s: the outcome is %+v, want a change: %t", name, got, tt.moves)
		}
	}
}
