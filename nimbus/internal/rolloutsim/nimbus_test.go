// SPDX-License-Identifier: Apache-2.0

// This file assembles a leader from the real parts, and stands in for the parts that decide nothing here.

package rolloutsim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/drain"
	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/nimbus/internal/rollout"
	"github.com/gust-stream/gust/nimbus/internal/states"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// The conf of a version describes it.
const (
	componentKey = "sim.component"
	tasksKey     = "sim.tasks"
	brokenKey    = "sim.broken"
)

// nimbus is one leadership.
type nimbus struct {
	replication *replication.Controller
	states      *states.Service
	rollout     *rollout.Controller
	drain       *drain.Drainer
	ended       atomic.Bool
	stop        func()
}

func (n *nimbus) Ready() bool { return !n.ended.Load() }
func (*nimbus) Reload()       {}

func (n *nimbus) AssertLeader() error {
	if n.ended.Load() {
		return errors.New("not the leader")
	}
	return nil
}

// elect starts a leader, which knows only what is stored.
func (w *world) elect(ctx context.Context) {
	conf := config.Conf{config.GustUpdateHealthySecs: int64(2), config.SupervisorWorkerShutdownSleepSecs: int64(1)}
	n := &nimbus{
		replication: replication.New(replication.Config{Conf: conf, Detection: detection, ListenAddr: "127.0.0.1:1", TaskTimeout: 30 * time.Second}),
		states:      states.New(states.Config{Connect: func(addr string) relay.Caller { return w.connect(addr) }}),
		rollout:     rollout.New(rollout.Config{Conf: conf, Connect: func(addr string) rollout.Supervisor { return w.connect(addr) }}),
		drain:       drain.New(drain.Config{Conf: conf}),
	}
	migrator := migration.New(migration.Config{Conf: conf})
	log := w.newLog()
	rest := others{w: w}
	n.replication.Deps = replication.Deps{
		Model: w.model, Detector: w, Events: w, Leader: n, Migration: migrator, Scheduling: w, States: znodes{w: w}, Log: log, Now: time.Now,
	}
	n.states.Deps = states.Deps{
		Model: w.model, Store: znodes{w: w}, Leader: n, Replication: n.replication, CheckName: func(string) error { return nil },
		Authorize: func(context.Context, string, relay.Scope, *model.Topology) error { return nil },
	}
	migrator.Deps = migration.Deps{
		Model: w.model, Store: rest, Detector: w, Events: w, Leader: n, Replication: n.replication, Scheduling: w,
		Statistics: rest, Log: log, Now: time.Now,
	}
	n.rollout.Deps = rollout.Deps{
		Model: w.model, Store: rest, Blobs: rest, Catalog: rest, Credentials: rest, Detector: w, Events: w, Intake: rest, Leader: n,
		Replication: n.replication, Scheduling: w, States: n.states.Own(), Statistics: rest, Log: log, Now: time.Now,
	}
	n.drain.Deps = drain.Deps{
		Model: w.model, Store: rest, Detector: w, Events: w, Leader: n, Migration: migrator, Replication: n.replication, Scheduling: w, Log: log,
		Now: time.Now, Caller: rest.Caller,
	}
	w.model.SetTerm(w.model.Term() + 1)
	ctx, cancel := context.WithCancel(ctx)
	var parts sync.WaitGroup
	n.stop = func() {
		n.ended.Store(true)
		cancel()
		parts.Wait()
	}
	w.locked(func() { w.nimbus = n })
	for _, run := range []func(context.Context) error{n.replication.Run, n.rollout.Run, n.drain.Run} {
		parts.Go(func() { _ = run(ctx) }) // it returns the context's error
	}
}

// newLog returns a log that adds the warnings to the trace, and fails the schedule if Nimbus's own check finds a copy given up.
func (w *world) newLog() *zap.Logger {
	return zap.New(zapcore.NewCore(zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "message"}), zapcore.AddSync(trace{w}), zap.WarnLevel),
		zap.Hooks(func(e zapcore.Entry) error {
			if e.Message == replica.SafetyBreach {
				w.locked(func() { w.fail("%s", e.Message) })
			}
			return nil
		}))
}

type trace struct{ w *world }

func (t trace) Write(line []byte) (int, error) {
	t.w.locked(func() { t.w.tell("%s", line[:len(line)-1]) })
	return len(line), nil
}

// others stands in for the other parts of Nimbus. It lacks the methods that no schedule reaches.
type others struct {
	znode.Session
	rollout.Intake
	rollout.Statistics
	w *world
}

func (o others) Admit(_ context.Context, s rollout.Submit) (*model.Submission, error) {
	conf, err := config.ParseJSON([]byte(s.Conf))
	if err != nil {
		return nil, err
	}
	return o.w.admit(conf), nil
}

func (o others) Recent(ctx context.Context, t *model.Topology, _ time.Duration) (*stats.Topology, error) {
	return o.Local(ctx, t)
}

func (o others) Readmit(_ context.Context, _ *model.Topology, earlier *model.Code, _ update.Kind) (*model.Submission, error) {
	return o.w.admit(earlier.Conf), nil
}

// admit makes a version with one stateful bolt.
func (w *world) admit(conf config.Conf) *model.Submission {
	component := conf.String(componentKey, "")
	tasks := int32(conf.Int(tasksKey, 0))
	conf[config.TopologySubmitterUser] = owner
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{component: {BoltObject: &storm.ComponentObject{}, Common: &storm.ComponentCommon{}}}}
	code := &model.Code{Conf: conf, User: user, System: user, Tasks: make(topology.Tasks, tasks)}
	for i := range code.Tasks {
		code.Tasks[i] = component
	}
	t := &model.Topology{Base: &storm.StormBase{
		Name: name, Status: storm.TopologyStatus_ACTIVE, NumWorkers: 2, ComponentExecutors: map[string]int32{component: tasks},
	}}
	t.SetCode(code)
	w.locked(func() {
		t.ID = fmt.Sprintf("%s-%d-1", name, len(w.codes)+1)
		w.codes[t.ID] = code
	})
	return &model.Submission{ID: t.ID, Jar: w.jar, State: t}
}

func (o others) ReadCode(_ context.Context, id string) (*model.Code, error) {
	o.w.mu.Lock()
	defer o.w.mu.Unlock()
	code := *o.w.codes[id]
	code.Conf = maps.Clone(code.Conf)
	return &code, nil
}

func (others) Commit(ctx context.Context, _ *cluster.Batch) error { return ctx.Err() }
func (others) Batch() *cluster.Batch                              { return &cluster.Batch{} }
func (others) BatchFor(*model.Topology) *cluster.Batch            { return &cluster.Batch{} }
func (others) Caller(context.Context) string                      { return owner }
func (others) User(context.Context, string) string                { return owner }
func (others) Keys() []string                                     { return nil }
func (others) Open(string) (*blobstore.Blob, error)               { return nil, os.ErrNotExist }
func (others) Created(*model.Topology)                            {}
func (others) Withdraw(context.Context, string)                   {}

func (others) Authorize(context.Context, *model.Topology) error                    { return nil }
func (others) FetchBlobs(context.Context, string) error                            { return nil }
func (others) StoreBlobs(context.Context, *model.Submission, *cluster.Batch) error { return nil }
func (others) Obtain(context.Context, *model.Submission) error                     { return nil }
func (others) Stage(context.Context, *cluster.Batch, *model.Submission) error      { return nil }
func (others) RemoveProfileRequests(context.Context, string) error                 { return nil }
func (others) PublishMigration(context.Context, cluster.PendingMigration) error    { return nil }
func (others) WithdrawMigration(context.Context) error                             { return nil }
func (others) SetStragglers(context.Context, []cluster.Event) error                { return nil }

func (others) WatchWorkerBeat(context.Context, string, string, int64, func(*storm.ClusterWorkerHeartbeat)) error {
	return nil
}

func (others) PendingMigration(context.Context) (a cluster.PendingMigration, _ error) { return a, nil }

func (others) MoveAnswer(context.Context) (a cluster.MoveAnswer, _ error) { return a, nil }

func (others) NimbusVersions(context.Context) (v map[string]string, _ error) { return v, nil }

func (others) Faulty(context.Context, string) (f map[string]bool, _ error) { return f, nil }

func (others) Errors(context.Context, string, string) ([]*storm.ErrorInfo, error) { return nil, nil }

func (others) Credentials(context.Context, string) (*storm.Credentials, error) {
	return &storm.Credentials{}, nil
}

func (others) Halts(context.Context, *model.Topology) ([]problems.Halt, error) { return nil, nil }

func (others) Local(context.Context, *model.Topology) (*stats.Topology, error) {
	return &stats.Topology{}, nil
}
