// SPDX-License-Identifier: Apache-2.0

package migration_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// parts stands for the failure detector, the replication controller, the scheduling loop, and workers without statistics.
type parts struct {
	migrator *migration.Migrator
	// progress is what the replication controller reports when it is woken.
	progress model.MigrationProgress
	// assigned and primary are the executor's supervisor and that of its state, at the moment when the assignment is written.
	assigned, primary string
}

func (*parts) AcceptsWork(string, time.Time) bool { return true }

func (*parts) IsLoading(*model.Topology) bool { return false }

func (*parts) CompatibleTargets(_ *model.Topology, _ storm.ExecutorID, open map[string][]int64) map[string][]int64 {
	return open
}

func (p *parts) Wake() {
	if m := p.migrator.Current(); m != nil {
		m.Progress.Store(&p.progress)
	}
}

func (*parts) Reassign(t *model.Topology, slots map[storm.ExecutorID]model.Slot, _ bool, _ time.Time) model.Reassignment {
	next := storm.NewAssignment()
	for id, slot := range slots {
		next.ExecutorNodePort[id], next.NodeHost[slot.Node] = slot.NodeInfo(), "host-"+slot.Node
	}
	return model.Reassignment{Topology: t, Next: next}
}

func (*parts) RoomFor([]*model.Topology, *model.Topology, []storm.ExecutorID) func(model.Slot) bool {
	return func(model.Slot) bool { return true }
}

func (*parts) Local(context.Context, *model.Topology) (*stats.Topology, error) {
	return &stats.Topology{}, nil
}

func (*parts) Recent(context.Context, *model.Topology, time.Duration) (*stats.Topology, error) {
	return &stats.Topology{}, nil
}

func (*parts) SupervisorRacks() map[string]string { return nil }

func (p *parts) WriteAssignment(_ context.Context, c model.Reassignment) error {
	next := *c.Topology
	state := &stateapi.Definition{Topology: "wc", Component: "count"}
	next.Assignment = c.Next
	p.assigned, p.primary = string(next.NodeOfState(state)), string(p.migrator.ForKeyedState(&next).NodeOfState(state))
	return nil
}

func TestTheAssignmentChangesOnlyOnceTheStatesAreMirrored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		progress          model.MigrationProgress
		assigned, primary string
		events            []cluster.EventKind
	}{
		"Mirrored": {model.MigrationProgress{Mirrored: true, HandedOver: true}, "b", "a", []cluster.EventKind{cluster.MoveAnnounced}},
		"Failed":   {model.MigrationProgress{Fault: "disk full"}, "", "", []cluster.EventKind{cluster.MoveAnnounced, cluster.MoveGivenUp}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			state := parttest.ZooKeeper(t)()
			m, wc := parttest.Model()
			var events parttest.Events
			migrator := migration.New(migration.Config{})
			p := &parts{migrator: migrator, progress: c.progress}
			migrator.Deps = migration.Deps{
				Model: m, Store: state, Detector: p, Replication: p, Scheduling: p, Statistics: p, Events: &events, Leader: parttest.Leader{},
				Log: zap.NewNop(), Now: time.Now, Find: func(context.Context, string) (*model.Topology, error) { return wc, nil },
			}
			_, err := migrator.Move(t.Context(), move.Request{Topology: "wc", Task: 1})
			if (err != nil) != (c.progress.Fault != "") || err != nil && !strings.Contains(err.Error(), c.progress.Fault) {
				t.Errorf("the migration returned %v", err)
			}
			if p.assigned != c.assigned || p.primary != c.primary {
				t.Errorf("the executor was assigned to %q while its state belonged on %q", p.assigned, p.primary)
			}
			if diff := cmp.Diff(c.events, events.Kinds()); diff != "" {
				t.Errorf("events (-want +got):\n%s", diff)
			}
			if a, err := state.PendingMigration(t.Context()); err != nil || a.ID != "" || migrator.Current() != nil {
				t.Errorf("the announcement remains: %+v, %v", a, err)
			}
		})
	}
}

func (*parts) Schedule() {}

func (p *parts) WriteBase(_ context.Context, id string, base *storm.StormBase) error {
	p.migrator.Model.Update(id, func(t model.Topology) model.Topology {
		t.Base = base
		return t
	})
	return nil
}

func TestAMigrationWaitsForAsLongAsItAdvances(t *testing.T) {
	t.Parallel()
	for name, advances := range map[string]bool{"Advancing": true, "Stalled": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, wc := parttest.Model()
			migrator := migration.New(migration.Config{})
			p := &parts{migrator: migrator}
			began := time.Now()
			var passed time.Duration
			now := func() time.Time {
				current := migrator.Current()
				if current == nil {
					return began.Add(passed)
				}
				passed += 5 * time.Minute
				if advances {
					current.Copied.Add(1)
				}
				if passed > 2*time.Hour {
					current.Progress.Store(&model.MigrationProgress{Mirrored: true, HandedOver: true})
					p.progress = *current.Progress.Load()
				}
				return began.Add(passed)
			}
			migrator.Deps = migration.Deps{
				Model: m, Store: parttest.ZooKeeper(t)(), Detector: p, Replication: p, Scheduling: p, Statistics: p, Events: &parttest.Events{}, Leader: parttest.Leader{},
				Log: zap.NewNop(), Now: now, Find: func(context.Context, string) (*model.Topology, error) { return wc, nil },
			}
			_, err := migrator.Move(t.Context(), move.Request{Topology: "wc", Task: 1})
			if (err == nil) != advances || err != nil && !strings.Contains(err.Error(), "has not advanced") {
				t.Errorf("the migration returned %v", err)
			}
		})
	}
}
