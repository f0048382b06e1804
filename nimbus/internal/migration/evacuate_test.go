// SPDX-License-Identifier: Apache-2.0

// This file tests where the workers of a drained machine go.

package migration_test

import (
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/thrift/storm"
)

// rehearseDrain returns the supervisor that gets the worker of a. The supervisors b and c have a free slot.
func rehearseDrain(t *testing.T, prepare func(*model.Model)) string {
	t.Helper()
	m, wc := parttest.Model()
	supervisors := map[string]*storm.SupervisorInfo{}
	for _, node := range []string{"a", "b", "c"} {
		supervisors[node] = &storm.SupervisorInfo{Hostname: "host-" + node, Meta: []int64{6700}}
	}
	m.Load([]*model.Topology{wc}, supervisors, time.Now())
	prepare(m)
	migrator := migration.New(migration.Config{})
	p := &parts{migrator: migrator}
	migrator.Deps = migration.Deps{Model: m, Detector: p, Replication: p, Scheduling: p, Log: zap.NewNop(), Now: time.Now}
	budget := model.StateBudget{Free: map[string]uint64{"b": 1 << 30, "c": 1 << 30}}
	open := migrator.Targets()
	delete(open, "a")
	after, err := migrator.Rehearse(m.All(), wc.ID, model.Slot{Node: "a", Port: 6700}, open, budget)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range []string{"b", "c"} {
		if after[0].HasSlot(model.Slot{Node: node, Port: 6700}) {
			return node
		}
	}
	return ""
}

func TestADrainPrefersAHealthySupervisor(t *testing.T) {
	t.Parallel()
	for bad, healthy := range map[string]string{"b": "c", "c": "b"} {
		sick := func(m *model.Model) {
			m.SetRestrictions(map[string]model.Restriction{"a": model.Relieved, bad: model.LastChoice}, time.Now())
		}
		if got := rehearseDrain(t, sick); got != healthy {
			t.Errorf("while %s is sick, the worker goes to %q", bad, got)
		}
		if got := rehearseDrain(t, func(m *model.Model) { m.SetBlacklisted([]string{bad}) }); got != healthy {
			t.Errorf("while %s is blacklisted, the worker goes to %q", bad, got)
		}
	}
}

func TestADrainUsesABlacklistedSupervisorIfNoOtherHasRoom(t *testing.T) {
	t.Parallel()
	if rehearseDrain(t, func(m *model.Model) { m.SetBlacklisted([]string{"b", "c"}) }) == "" {
		t.Error("the worker has not moved")
	}
}
