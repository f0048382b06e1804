// SPDX-License-Identifier: Apache-2.0

package worker

// This file makes a worker and holds the order in which it starts and stops.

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
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/worker/transfer"
)

// Worker is the frame around the executors of one slot.
type Worker struct {
	args     Args
	local    localstate.GoWorker
	layout   localstate.Layout
	host     string
	times    times
	factory  Factory
	logs     *logs
	log      *zap.Logger
	started  time.Time
	upstream *upstream
	asked    <-chan os.Signal // for profiles; nil if nobody can ask
	tapped   <-chan os.Signal // the same for taps
	ending   chan struct{}    // closed when the executors are told to end
	moved    chan struct{}    // room for one: statistics are due, since they are of other executors

	taps tap.Set

	// draining is true while the topology waits for an update, and drainChanged signals a change. drained is what the statistics say of that.
	draining     atomic.Bool
	drainChanged chan struct{}
	drained      atomic.Bool
	// pause is the pause of the spouts for a migration.
	pause spoutPause

	// Set by start, before any goroutine that reads them.
	cluster  *cluster.State
	plan     *plan
	share    atomic.Pointer[share] // replaced by followAssignment
	engine   Engine
	reporter *reporter

	credentials map[string]string // at the start
}

// times are the pauses between what is done again and again.
type times struct {
	beat, stats, refresh time.Duration
}

// newWorker makes a worker. It opens nothing and starts nothing.
func newWorker(args Args, local localstate.GoWorker, logs *logs, factory Factory) *Worker {
	conf := local.Conf
	secs := func(key string, def int64) time.Duration {
		return time.Duration(max(conf.Int(key, def), 1)) * time.Second
	}
	host := conf.String(config.StormLocalHostname, "localhost")
	return &Worker{
		args: args, local: local, layout: localstate.Layout{Local: local.LocalDir, Artifacts: local.Artifacts}, host: host,
		times: times{
			beat:    secs(config.WorkerHeartbeatFrequencySecs, 1),
			stats:   secs(config.ExecutorMetricsFrequencySecs, 60),
			refresh: secs(config.TaskRefreshPollSecs, 10),
		},
		factory: factory, logs: logs, log: logs.logger().Named("worker"), started: time.Now(),
		upstream: newUpstream(conf, host, args.SupervisorPort, local.Private...), ending: make(chan struct{}), moved: make(chan struct{}, 1),
		drainChanged: make(chan struct{}, 1), pause: spoutPause{changed: make(chan struct{}, 1)},
	}
}

// Run runs the worker until ctx ends, then closes its components and returns nil. An error says why it could not go on.
func (w *Worker) Run(ctx context.Context) error {
	if err := w.notePid(); err != nil {
		return err
	}
	defer w.upstream.close()
	if err := w.start(ctx); err != nil {
		if w.cluster != nil {
			w.cluster.Close()
		}
		return fmt.Errorf("start: %w", err)
	}
	defer w.cluster.Close()
	w.log.Info("worker runs", zap.String("topology_id", w.args.TopologyID), zap.Int("port", w.args.Port), zap.String("worker_id", w.args.WorkerID),
		zap.Int("executors", len(w.share.Load().executors)), zap.Duration("took", time.Since(w.started)))
	err := w.serve(ctx)
	w.leave()
	return err
}

// start reads and asks for all that the engine is made from, as much of it at once as can be.
func (w *Worker) start(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	connected, hasTokens := make(chan struct{}), make(chan struct{})
	group.Go(func() (err error) {
		w.cluster, err = w.connect(ctx)
		close(connected)
		return err
	})
	group.Go(func() (err error) {
		w.plan, err = readPlan(ctx, w.layout.Topology(w.args.TopologyID), w.local)
		return err
	})
	var assignment *storm.Assignment
	group.Go(func() (err error) {
		if thriftauth.AcceptsTokens(w.local.Conf, thriftauth.Supervisor) {
			<-hasTokens
		}
		if assignment, err = w.upstream.assignment(ctx, w.args.TopologyID); assignment != nil {
			return nil
		}
		<-connected
		if w.cluster == nil {
			return err
		}
		assignment, err = w.cluster.Assignment(ctx, w.args.TopologyID)
		return err
	})
	var creds *storm.Credentials
	var base *storm.StormBase
	group.Go(func() (err error) {
		defer close(hasTokens)
		<-connected
		if w.cluster == nil {
			return nil
		}
		if creds, err = w.cluster.Credentials(ctx, w.args.TopologyID); err != nil {
			return err
		}
		w.takeTokens(ctx, creds)
		base, err = w.cluster.Storm(ctx, w.args.TopologyID)
		return err
	})
	if err := group.Wait(); err != nil {
		return err
	}
	w.upstream.secure(w.plan.conf)
	return w.makeEngine(assignment, creds, base)
}

// makeEngine builds what runs the executors.
func (w *Worker) makeEngine(assignment *storm.Assignment, creds *storm.Credentials, base *storm.StormBase) error {
	if assignment == nil {
		return fmt.Errorf("%w: topology %s has no assignment", errReassigned, w.args.TopologyID)
	}
	own := w.shareOf(assignment)
	if len(own.executors) == 0 {
		return fmt.Errorf("%w: it has no executors of topology %s", errReassigned, w.args.TopologyID)
	}
	w.share.Store(own)
	conf := w.plan.conf
	componentLog := w.logs.componentsOf(w.plan.system)
	w.reporter = newReporter(w.host, w.args.Port, time.Duration(conf.Int(config.TopologyErrorThrottleIntervalSecs, 10))*time.Second,
		int(conf.Int(config.TopologyMaxErrorReportPerInterval, 5)), componentLog)
	setup := Setup{
		TopologyID: w.args.TopologyID, Node: w.args.SupervisorID, Port: w.args.Port, Host: w.host, Bind: w.local.Bind, KillGrace: killGrace(w.local.Conf),
		Conf: conf, Topology: w.plan.system, Tasks: w.plan.tasks, Executors: own.executors, Moved: func() { transfer.Wake(w.moved) },
		Resources: w.layout.TopologyResources(w.args.TopologyID), Pids: w.layout.WorkerPids(w.args.WorkerID), LocalDir: w.layout.Local,
		Report: w.reporter.report, Log: w.logs.logger(), ComponentLog: componentLog, Events: w.logs.event, Metrics: w.logs.metric,
		Taps: &w.taps, Trusted: config.TrustedNetworks(w.local.Conf),
	}
	if creds != nil {
		w.credentials = creds.Creds
		setup.Credentials = maps.Clone(creds.Creds)
	}
	var err error
	if w.engine, err = w.factory(setup); err != nil {
		return err
	}
	w.engine.SetPeers(own.peers)
	w.applyBase(base)
	return nil
}

// serve runs the engine and all that goes on beside it, until ctx ends or one of them cannot go on.
func (w *Worker) serve(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	context.AfterFunc(ctx, func() { close(w.ending) })
	// Heartbeats and reports go on while the components are closed.
	beside, stop := context.WithCancel(context.WithoutCancel(ctx))
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	shares := make(chan *share)
	group.Go(func() error { return w.watchAssignment(ctx, shares) })
	group.Go(func() error {
		defer end()
		return w.followAssignment(ctx, shares)
	})
	group.Go(func() error {
		defer stop()
		err := w.engine.Run(running)
		if err == nil && running.Err() == nil {
			err = errors.New("the executors have ended")
		}
		return err
	})
	group.Go(func() error { return w.followStorm(ctx) })
	group.Go(func() error { return w.followLevels(ctx) })
	group.Go(func() error { return w.followRoutes(ctx) })
	group.Go(func() error { return w.followCredentials(ctx) })
	var background sync.WaitGroup // the jobs that cannot fail
	defer background.Wait()
	background.Go(func() { w.beatLocally(beside) })
	background.Go(func() { w.beatRemotely(beside) })
	background.Go(func() { w.reportStats(running) })
	background.Go(func() { w.reportDrain(ctx) })
	background.Go(func() { w.reportPause(ctx) })
	background.Go(func() { w.serveTaps(ctx, w.tapped) })
	background.Go(func() { paceCollector(ctx) })
	background.Go(func() { w.settle(ctx) })
	profiles := &profiler{dir: w.layout.Worker(w.args.WorkerID), log: w.log}
	background.Go(func() { profiles.run(beside, w.asked) })
	background.Go(func() { w.reporter.run(beside, w.writeError, w.log) })
	return group.Wait()
}

func (w *Worker) writeError(ctx context.Context, component string, info *storm.ErrorInfo) error {
	return w.cluster.AddError(ctx, w.args.TopologyID, component, info, keptErrors)
}

// leave takes back what only a running worker has in the cluster state.
func (w *Worker) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	w.reporter.flush(ctx, w.writeError, failurelog.NewPrompt(w.log, "reported error could not be written", ""))
	if err := w.cluster.RemoveWorkerBeat(ctx, w.args.TopologyID, w.args.SupervisorID, int64(w.args.Port)); err != nil {
		w.log.Warn("statistics could not be removed", zap.Error(err))
	}
}

// connect opens a session with the cluster state, with the topology's login if it has one.
func (w *Worker) connect(ctx context.Context) (*cluster.State, error) {
	topology, err := localstate.ReadConf(w.layout.Topology(w.args.TopologyID))
	if err != nil {
		return nil, err
	}
	return cluster.Connect(ctx, cluster.ConfigForWorker(w.local.Conf, topology), w.log.Named("cluster"))
}
