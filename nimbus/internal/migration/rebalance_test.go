// SPDX-License-Identifier: Apache-2.0

// This file tests the order of the steps when a rebalance moves keyed state.

package migration_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestARebalanceSwitchesAfterTheMirroringHoweverThatEnds(t *testing.T) {
	t.Parallel()
	failed := []cluster.EventKind{cluster.MoveAnnounced, cluster.MoveByRecovery}
	for name, c := range map[string]struct {
		progress model.MigrationProgress
		// least is the time on the test's clock before which the switch must not happen.
		least  time.Duration
		events []cluster.EventKind
	}{
		"Mirrored":   {model.MigrationProgress{Begun: true, Mirrored: true, HandedOver: true}, 0, failed[:1]},
		"Failed":     {model.MigrationProgress{Begun: true, Fault: "disk full"}, 0, failed},
		"NeverBegun": {model.MigrationProgress{}, 30 * time.Second, failed},
		"Slow":       {model.MigrationProgress{Begun: true}, 30 * time.Minute, failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, before := parttest.Model()
			before.Base.Status = storm.TopologyStatus_REBALANCING
			var events parttest.Events
			migrator := migration.New(migration.Config{})
			p := &parts{migrator: migrator, progress: c.progress}
			began := time.Now()
			now := began
			migrator.Deps = migration.Deps{
				Model: m, Store: parttest.ZooKeeper(t)(), Replication: p, Scheduling: p, Events: &events, Leader: parttest.Leader{}, Log: zap.NewNop(),
				Now: func() time.Time {
					now = now.Add(c.least/4 + time.Second)
					return now
				},
			}
			after, switches := *before, 0
			after.Assignment = p.Reassign(before, map[storm.ExecutorID]model.Slot{{1, 1}: {Node: "b", Port: 6700}}, false, now).Next
			migrator.MoveStates(t.Context(), before, &after, began, func() {
				switches++
				if held := migrator.ForKeyedState(&after) == before; held != c.progress.Mirrored || now.Sub(began) < c.least {
					t.Errorf("the switch came after %v, and the states wait for the last commit: %t", now.Sub(began), held)
				}
				m.Update(before.ID, func(model.Topology) model.Topology { return after })
			})
			if diff := cmp.Diff(c.events, events.Kinds()); diff != "" || switches != 1 || migrator.Current() != nil {
				t.Errorf("%d switches; events (-want +got):\n%s", switches, diff)
			}
		})
	}
}
