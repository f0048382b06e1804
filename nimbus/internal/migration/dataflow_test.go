// SPDX-License-Identifier: Apache-2.0

package migration_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/model/modeltest"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// flowParts is parts for a dataflow. It writes assignments to the model, and also stands for the workers' statistics.
type flowParts struct {
	parts
	migration.Store
	// watched is called when the migrator looks at the statistics of a worker, which then lack the tasks.
	watched func(ctx context.Context)
}

func (*flowParts) SupervisorRacks() map[string]string { return map[string]string{"b": "r1", "d": "r1"} }

func (p *flowParts) WriteAssignment(_ context.Context, c model.Reassignment) error {
	p.migrator.Model.Update(c.Topology.ID, func(t model.Topology) model.Topology {
		t.Assignment = c.Next
		return t
	})
	return nil
}

func (p *flowParts) WatchWorkerBeat(ctx context.Context, _, _ string, _ int64, changed func(*storm.ClusterWorkerHeartbeat)) error {
	p.watched(ctx)
	changed(&storm.ClusterWorkerHeartbeat{})
	return nil
}

// newFlowParts returns the parts for a dataflow with one replica on a and the other on b.
func newFlowParts(t *testing.T, store migration.Store) *flowParts {
	t.Helper()
	m, flow := modeltest.Dataflow("a:1", "a:1", "b:1", "b:2")
	p := &flowParts{Store: store, watched: func(context.Context) {}}
	p.migrator, p.progress = migration.New(migration.Config{}), model.MigrationProgress{Mirrored: true, HandedOver: true}
	p.migrator.Deps = migration.Deps{
		Model: m, Store: p, Detector: p, Replication: p, Scheduling: p, Events: new(parttest.Events), Leader: parttest.Leader{},
		Log: zap.NewNop(), Now: time.Now, Find: func(context.Context, string) (*model.Topology, error) { return flow, nil },
	}
	return p
}

func TestWhereADataflowsTasksMove(t *testing.T) {
	t.Parallel()
	store := parttest.ZooKeeper(t)()
	for r, want := range map[move.Request]string{
		{Task: 1}:                          "[{[[1 1]] {a host-a 1} {c host-c 1}}]",
		{Component: "count", To: "c"}:      "[{[[1 1] [2 2]] {a host-a 1} {c host-c 1}}]",
		{Tasks: "3-4", To: "d"}:            "[{[[3 3]] {b host-b 1} {d host-d 1}} {[[4 4]] {b host-b 2} {d host-d 1}}]",
		{Task: 2, To: "host-a:2"}:          "[{[[2 2]] {a host-a 1} {a host-a 2}}]",
		{Tasks: "3, 4", To: "b:2"}:         "[{[[3 3]] {b host-b 1} {b host-b 2}}]",
		{Task: 1, To: "a"}:                 "[] <nil>",
		{Tasks: "1-2", To: "a:2"}:          "cannot move as a whole",
		{Task: 1, To: "b"}:                 "must not share a machine",
		{Task: 1, To: "d"}:                 "must not share a rack",
		{Task: 1, To: "c:3"}:               "and the port 3",
		{Tasks: "1-99999999999"}:           "has no task 99999999999",
		{Tasks: "2-1"}:                     "neither a task id nor a range",
		{Tasks: "1,2", Component: "count"}: "either a component or tasks",
	} {
		if got := fmt.Sprint(newFlowParts(t, store).migrator.Move(t.Context(), r)); !strings.Contains(got, want) {
			t.Errorf("%+v: got %s, want %s", r, got, want)
		}
	}
}

func TestADataflowsStatesWaitForTheLastCheckpoint(t *testing.T) {
	t.Parallel()
	p := newFlowParts(t, parttest.ZooKeeper(t)())
	m := p.migrator.Model
	state := &stateapi.Definition{Topology: "flow", Component: "count"}
	where := func() string {
		flow := m.ByName("flow")
		return fmt.Sprintf("the task is on %s and its state on %s", flow.NodeOfState(state), p.migrator.ForKeyedState(flow).NodeOfState(state))
	}
	var during string
	p.watched = func(ctx context.Context) {
		during = where()
		// A scheduling pass can run meanwhile, and a new assignment ends the wait.
		_ = m.ChangeAll(func() error {
			return p.WriteAssignment(ctx, p.Reassign(m.ByName("flow"), model.SlotsByExecutor(m.ByName("flow").Assignment), false, time.Now()))
		})
		<-ctx.Done()
	}
	_, err := p.migrator.Move(t.Context(), move.Request{Task: 1, To: "c"})
	if got := fmt.Sprint(during, "; ", where(), "; ", err); got != "the task is on c and its state on a; the task is on c and its state on c; <nil>" {
		t.Error(got)
	}
}

func (*flowParts) Schedule() {}
