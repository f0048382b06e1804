// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file drives one slot. A single goroutine feeds events to the slot's state machine and executes its actions.

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/internal/cgroup"
	"github.com/gust-stream/gust/supervisor/internal/members"
	"github.com/gust-stream/gust/supervisor/internal/statehost"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// report carries the result of a job to the port's goroutine. It may change the port, and returns the event for the state machine.
type report func() slot.Event

// port is the driver of one slot. The fields from machine to saved belong to the goroutine of run, or to whoever
// prepares the port before run.
type port struct {
	number  int
	cfg     Config
	store   *localstate.Store
	blobs   *localizer.Localizer
	workers *container.Launcher
	command func(container.Command) container.Command // fills in what is the same for all workers
	gateway func(topologyID string) string
	board   *board
	members members.List
	states  *statehost.Host
	log     *zap.Logger

	groups *cgroup.Manager // nil without resource limits
	// peering describes the topology of the last worker that the port has launched or adopted. It is nil before the first.
	peering atomic.Pointer[peering]

	othersEnd    func(topologyID string, own int) bool
	awaitPeers   func(context.Context, endingQuestion)
	rebalancedAt func(topologyID string) int64

	mu    sync.Mutex
	inbox []report      // guarded by mu
	wake  chan struct{} // signals that inbox is not empty

	machine  *slot.Machine
	origin   time.Time // the machine's time is counted from here
	jobs     *jobs     // set by run
	stopping bool      // no job may start any more
	alive    map[int]*running
	standbys map[int]*standby // standby JVMs, by the Seq of their Prepare
	files    map[string]*files
	last     map[string]chan struct{} // closed when the last job on a topology's files has ended
	profiles map[string]*profile
	struck   time.Time // when a profile request was last removed
	swept    time.Time // when unused Python environments were last looked for
	unsaved  bool      // the last Save did not reach the disk
	saved    *storm.LocalAssignment
	// since is the start time of the newest assignment, and launchedSince that of the last launch.
	since, launchedSince int64
	// successorUntil is when the preparation for an update expires.
	successorUntil time.Time

	// workerSince is the start time of the assignment that the worker serves, or 0 if there is none or it is not known.
	workerSince atomic.Int64
	killOnStop  atomic.Bool
	refused     atomic.Int64 // launches without a process so far
	// shown holds the metrics that [Supervisor.Facts] reads.
	shown struct{ state, launches, relaunches atomic.Int64 }
}

// running is a worker process that was started or adopted.
type running struct {
	seq        int
	id         string
	topologyID string
	process    *container.Worker
	followed   time.Time // when it was started or adopted
	version    int64     // of the newest heartbeat seen
	excused    bool      // its heartbeats pause because the clock was set back; see excuse
	// overran is set by guardContainer, and says why that has killed the worker.
	overran atomic.Pointer[string]
}

// files is what the port knows about the files of a topology that it holds.
type files struct {
	attempt  int // of the newest Localize; results of older attempts are ignored
	cancel   context.CancelFunc
	topology *localizer.Topology
	changes  []*localizer.Change // offered and not agreed to
}

func newPort(number int, s *Supervisor) *port {
	p := &port{
		number: number, cfg: s.cfg, store: s.store, blobs: s.blobs, workers: s.workers, command: s.command, board: s.board, states: s.states,
		othersEnd: s.othersEnd, awaitPeers: s.awaitPeers, rebalancedAt: s.rebalancedAt, groups: s.groups,
		gateway:  s.gatewayOf,
		members:  s.zookeeper,
		log:      s.log.With(zap.Int("port", number)),
		wake:     make(chan struct{}, 1),
		machine:  slot.New(s.cfg.Slot),
		origin:   s.origin,
		alive:    map[int]*running{},
		standbys: map[int]*standby{},
		files:    map[string]*files{},
		profiles: map[string]*profile{},
		last:     map[string]chan struct{}{},
	}
	p.killOnStop.Store(s.cfg.KillWorkersOnStop)
	return p
}

// post hands a report to the port's goroutine; it never blocks.
func (p *port) post(r report) {
	p.mu.Lock()
	p.inbox = append(p.inbox, r)
	p.mu.Unlock()
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

func (p *port) assign(a slot.Assigned) {
	p.post(func() slot.Event {
		p.followStartTime(a)
		return a
	})
}

// run drives the slot until ctx ends.
func (p *port) run(ctx context.Context) error {
	p.jobs = startJobs(ctx)
	for _, w := range p.alive {
		p.follow(w) // those that were adopted
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	beat := time.NewTicker(p.cfg.BeatEvery)
	defer beat.Stop()
	for {
		select {
		case <-ctx.Done():
			p.stop(ctx)
			return nil
		case <-p.wake:
			p.read()
		case <-timer.C:
			p.step(slot.Tick{})
		case <-beat.C:
			p.tick()
		}
		if at, ok := p.machine.Deadline(); ok {
			timer.Reset(at - time.Since(p.origin))
		} else {
			timer.Stop()
		}
	}
}

// read processes all posted reports.
func (p *port) read() {
	for _, r := range p.takeInbox() {
		if ev := r(); ev != nil {
			p.step(ev)
		}
	}
}

func (p *port) takeInbox() []report {
	p.mu.Lock()
	defer p.mu.Unlock()
	inbox := p.inbox
	p.inbox = nil
	return inbox
}

func (p *port) step(ev slot.Event) {
	if exited, ok := ev.(slot.Exited); ok {
		ev = p.withCause(exited)
	}
	for _, a := range p.machine.Step(time.Since(p.origin), ev) {
		p.carryOut(a)
	}
	p.board.setDeaths(p.number, p.machine.Wanted(), p.machine.Deaths(), p.machine.Obstacle())
	p.board.setStarting(p.number, p.machine.State() == slot.WaitingForWorkerStart)
	now := int64(p.machine.State())
	if p.shown.state.Swap(now) != now && now == int64(slot.KillAndRelaunch) {
		p.shown.relaunches.Add(1)
	}
}

// withCause adds to an exit event the cause that the worker's control group, its logs or its exit code give.
func (p *port) withCause(ev slot.Exited) slot.Exited {
	w := p.alive[ev.Seq]
	if w == nil {
		return ev
	}
	if why := w.overran.Load(); why != nil {
		ev.Reason = *why
		ev.Cause = errcode.ExplainedExit
		return ev
	}
	if why := w.process.OutOfMemory(); why != "" {
		ev.Reason = monitor.OutOfMemory + why
		ev.Cause = errcode.OutOfMemory
		return ev
	}
	if p.failedOnPort(w) {
		ev.Reason = "another program has its port"
		ev.Cause = errcode.PortTaken
		return ev
	}
	words := w.process.ExitReason()
	if words != "" {
		ev.Reason += ": " + rootcause.Abridged(words, monitor.LongestWhy)
	}
	ev.Cause = causeOfExit(w.process.Exit(), words)
	return ev
}

// causeOfExit returns the code of an exit. A planned one stays so, whatever the worker has last written.
func causeOfExit(exit container.Exit, lastWords string) errcode.Code {
	switch {
	case exit.Code == monitor.PlannedExit:
		return errcode.PlannedExit
	case lastWords != "":
		return errcode.ExplainedExit
	case exit.Known && exit.Signal == 0:
		return errcode.UnexplainedExit
	}
	return errcode.Other
}

// tick polls the workers' heartbeats and memory, and retries a failed save of the assignment.
func (p *port) tick() {
	if p.unsaved {
		p.save(p.saved)
	}
	p.enforceLimits()
	p.offerIfFree()
	p.sweepPython()
	p.expireSuccessor()
	for _, w := range p.alive {
		beat, err := w.process.Heartbeat()
		if err != nil {
			p.log.Warn("worker heartbeat cannot be read", zap.String("worker_id", w.id), zap.Error(err))
		}
		if beat == nil || beat.TopologyID != w.topologyID { // a worker cannot report for another topology
			continue
		}
		reported := &beat.LSWorkerHeartbeat
		if beat.Version == w.version {
			if reported = p.excuse(w, reported, time.Now()); reported == nil {
				continue
			}
		}
		w.version = beat.Version
		p.step(slot.Heartbeat{Seq: w.seq})
		if p.alive[w.seq] == w {
			p.board.setBeat(p.number, reported)
		}
	}
}

// stop waits for the jobs and stops the standby JVMs. It kills the workers if killOnStop is set, and otherwise leaves them
// for the next supervisor.
func (p *port) stop(ctx context.Context) {
	p.stopping = true
	p.jobs.stop()
	for _, r := range p.takeInbox() {
		r() // a worker may have been launched in the last moment
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.cfg.Slot.KillGrace+p.cfg.Slot.KillRetry)
	defer cancel()
	p.stopStandbys(ctx)
	if !p.killOnStop.Load() {
		return
	}
	for _, w := range p.alive {
		if err := w.process.Kill(ctx, p.cfg.Slot.KillGrace); err != nil {
			p.log.Error("worker could not be killed", zap.String("worker_id", w.id), zap.Error(err))
			continue
		}
		p.discard(w)
	}
}

// discard removes the files of a worker that has ended.
func (p *port) discard(w *running) {
	if err := w.process.CleanUp(); err != nil {
		p.log.Warn("worker directories could not be removed", zap.String("worker_id", w.id), zap.Error(err))
	}
	if err := p.store.ForgetWorker(w.id); err != nil {
		p.log.Warn("worker could not be removed from the list of approved workers", zap.String("worker_id", w.id), zap.Error(err))
	}
}

// jobs runs slow operations outside a port's goroutine.
type jobs struct {
	run  func(do func(context.Context))
	part func() (context.Context, context.CancelFunc) // a context for one job that may be cancelled alone
	stop func()                                       // cancels all jobs and waits for their end
}

func startJobs(ctx context.Context) *jobs {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	return &jobs{
		run:  func(do func(context.Context)) { all.Go(func() { do(ctx) }) },
		part: func() (context.Context, context.CancelFunc) { return context.WithCancel(ctx) },
		stop: func() {
			cancel()
			all.Wait()
		},
	}
}

// inTurn is like jobs.run, but runs the jobs of one topology one after the other, because they share its files.
func (p *port) inTurn(topologyID string, do func(ctx context.Context)) {
	before, done := p.last[topologyID], make(chan struct{})
	p.last[topologyID] = done
	p.jobs.run(func(ctx context.Context) {
		if before != nil {
			<-before
		}
		do(ctx)
		close(done)
		p.post(func() slot.Event {
			if p.last[topologyID] == done {
				delete(p.last, topologyID)
			}
			return nil
		})
	})
}

func (p *port) save(a *storm.LocalAssignment) {
	p.saved = a
	err := p.store.SetLocalAssignment(int32(p.number), a)
	if err != nil {
		p.log.Error("local assignment could not be saved, will try again", zap.Error(err))
	}
	p.unsaved = err != nil
}

func (p *port) note(n slot.Note) {
	level := zap.InfoLevel
	if n.Warn {
		level = zap.WarnLevel
	}
	fields := []zap.Field{zap.String("detail", n.Detail)}
	if a := p.machine.Current(); a != nil {
		fields = append(fields, zap.String("topology_id", a.TopologyID))
	}
	p.log.Log(level, n.Text, fields...)
}
