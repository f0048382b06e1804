// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"fmt"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/failure"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// large is a Nimbus that knows 1,000 supervisors and 300 topologies with 12,000 executors together, none assigned.
func large(now func() time.Time) *Loop {
	topologyModel := model.New("")
	detector := failure.New(failure.Config{Detection: detection, TaskTimeout: 30 * time.Second, LaunchTimeout: 120 * time.Second}, now())
	detector.Deps = failure.Deps{Model: topologyModel, Log: zap.NewNop(), Now: now}
	detector.StartPolling()
	sl := New(Config{Conf: config.Conf{}, Blacklist: scheduler.DefaultBlacklistLimits()}, now(), zap.NewNop())
	sl.Deps = Deps{Model: topologyModel, Detector: detector, Migration: noMigrations{}, Log: zap.NewNop(), Now: now}
	detector.Scheduling = sl
	supervisors := map[string]*storm.SupervisorInfo{}
	for i := range 1000 {
		supervisors[fmt.Sprintf("sup-%04d", i)] = &storm.SupervisorInfo{Hostname: fmt.Sprintf("host-%04d", i), Meta: []int64{6700, 6701, 6702, 6703}}
	}
	var topologies []*model.Topology
	for i := range 300 {
		t := &model.Topology{
			ID: fmt.Sprintf("wc%d-%d-1", i, i), Base: &storm.StormBase{Name: fmt.Sprintf("wc%d", i), NumWorkers: 10},
			Code: &model.Code{Conf: config.Conf{}, User: storm.NewStormTopology()}, Components: map[storm.ExecutorID]string{},
		}
		for e := range int64(40) {
			id := storm.ExecutorID{e + 1, e + 1}
			t.Executors = append(t.Executors, id)
			t.Components[id] = "bolt"
		}
		topologies = append(topologies, t)
	}
	sl.Model.Load(topologies, supervisors, sl.Now())
	return sl
}

// decide runs a pass without the writes, and returns what it would write.
func (sl *Loop) decide(tb testing.TB) []model.Reassignment {
	tb.Helper()
	now := sl.Now()
	j := sl.Detector.Verdict(now)
	topologies := sl.Model.All()
	out, err := scheduler.Schedule(sl.input(topologies, j, "", now))
	if err != nil {
		tb.Fatal(err)
	}
	var changes []model.Reassignment
	for i, t := range topologies {
		if c, ok := sl.reassignmentOf(t, out.Topologies[i], j, false, now); ok {
			changes = append(changes, c)
		}
	}
	return changes
}

// keep applies changes to the model as if they had been written.
func (sl *Loop) keep(changes []model.Reassignment) {
	for _, c := range changes {
		sl.Model.Update(c.Topology.ID, func(t model.Topology) model.Topology {
			t.Assignment, t.PlacedAt = c.Next, map[storm.ExecutorID]time.Time{}
			for _, e := range c.Restarted {
				t.PlacedAt[e] = sl.Now()
			}
			return t
		})
	}
}

func TestSecondPassChangesNothing(t *testing.T) {
	t.Parallel()
	sl := large(time.Now)
	first := sl.decide(t)
	if len(first) != 300 {
		t.Fatalf("the first pass assigns %d topologies of 300", len(first))
	}
	sl.keep(first)
	if second := sl.decide(t); len(second) != 0 {
		t.Errorf("the second pass changes %d topologies", len(second))
	}
}

func TestAPassBlamesNobodyForTheTimeThatNimbusStoodStill(t *testing.T) {
	t.Parallel()
	now := time.Now()
	sl := large(func() time.Time { return now })
	detector, _ := sl.Detector.(*failure.Detector)
	sl.keep(sl.decide(t))
	for node := range sl.Model.Supervisors() {
		detector.SupervisorHeartbeat(&storm.SupervisorWorkerHeartbeats{SupervisorID: node})
	}
	now = now.Add(time.Minute)
	if j := sl.Detector.Verdict(now); len(j.Lost)+len(j.Dead) > 0 {
		t.Errorf("before any poll %d supervisors are lost, and executors of %d topologies dead", len(j.Lost), len(j.Dead))
	}
	now = now.Add(detection)
	detector.StartPolling() // as if it had polled all the time
	if len(sl.Detector.Verdict(now).Lost) == 0 {
		t.Error("silence while Nimbus runs does not count either")
	}
}

const detection = 5 * time.Second

// noMigrations is a cluster without slow supervisors.
type noMigrations struct{ Migration }

func (noMigrations) Current() *model.Migration { return nil }

func (noMigrations) IsSlow(string) bool { return false }

func BenchmarkFullPass(b *testing.B) {
	sl := large(time.Now)
	for b.Loop() {
		sl.decide(b)
	}
}

func BenchmarkPassWithOneNewTopology(b *testing.B) {
	sl := large(time.Now)
	changes := sl.decide(b)
	sl.keep(changes[1:])
	for b.Loop() {
		if got := sl.decide(b); len(got) != 1 {
			b.Fatalf("%d changes", len(got))
		}
	}
}
