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

func TestADrainPrefersAHealthySupervisor(t *testing.T) {
	t.Parallel()
	for sick, healthy := range map[string]string{"b": "c", "c": "b"} {
		m, wc := parttest.Model()
		supervisors := map[string]*storm.SupervisorInfo{}
		for _, node := range []string{"a", "b", "c"} {
			supervisors[node] = &storm.SupervisorInfo{Hostname: "host-" + node, Meta: []int64{6700}}
		}
		m.Load([]*model.Topology{wc}, supervisors, time.Now())
		m.SetRestrictions(map[string]model.Restriction{"a": model.Relieved, sick: model.LastChoice}, time.Now())
		migrator := migration.New(migration.Config{})
		p := &parts{migrator: migrator}
		migrator.Deps = migration.Deps{Model: m, Detector: p, Replication: p, Scheduling: p, Log: zap.NewNop(), Now: time.Now}
		budget := model.StateBudget{Free: map[string]uint64{"b": 1 << 30, "c": 1 << 30}}
		after, err := migrator.Rehearse(m.All(), wc.ID, model.Slot{Node: "a", Port: 6700}, migrator.Targets(), budget)
		if err != nil {
			t.Fatal(err)
		}
		if !after[0].HasSlot(model.Slot{Node: healthy, Port: 6700}) {
			t.Errorf("while %s is sick, the worker goes to %v", sick, after[0].LocalSlots())
		}
	}
}
