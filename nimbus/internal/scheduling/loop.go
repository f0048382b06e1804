// SPDX-License-Identifier: Apache-2.0

// The Loop: its settings, its collaborators and its state.

package scheduling

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/telemetry/histogram"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Loop. The fields of nimbus.Config describe them.
type Config struct {
	Blacklist    scheduler.BlacklistLimits
	Conf         config.Conf
	ConfDir      string
	LocalDir     string
	MonitorEvery time.Duration
	Scheduler    scheduler.Kind
	Site         sites.Config
	// Directory has the current peers. Those of Site are the ones at the start.
	Directory *roster.Directory
	// Supervisors secures the pushes of assignments. It may be nil.
	Supervisors *thriftauth.Client
}

// Deps holds the collaborators of a Loop. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Detector    Detector
	Events      Events
	Health      Health
	Leader      Leader
	Migration   Migration
	MultiSite   MultiSite
	Replication Replication
	Log         *zap.Logger
	Now         func() time.Time

	// Plugin is nil unless a Java scheduler is configured, and Racks unless a Java rack mapping is.
	Plugin Plugin
	Racks  RackMapping

	// ApplyOverrides rewrites a topology's blobs with the overrides of a rebalance. It is called within model.Model.Change.
	ApplyOverrides func(ctx context.Context, id string, options *storm.RebalanceOptions) error
	// Overridden returns the code that ApplyOverrides would store.
	Overridden func(t *model.Topology, options *storm.RebalanceOptions) (*model.Code, error)
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	Batch() *cluster.Batch
	RemoveProfileRequests(ctx context.Context, topologyID string) error
	SetAssignment(ctx context.Context, topologyID string, assignment *storm.Assignment) error
	SetStorm(ctx context.Context, topologyID string, base *storm.StormBase) error
	Supervisors(ctx context.Context) (map[string]*storm.SupervisorInfo, error)
	WatchSupervisors(ctx context.Context, changed func()) error
}

// Detector is what this package needs from package failure.
type Detector interface {
	AcceptsWork(node string, now time.Time) bool
	Deregistered(node string, now time.Time)
	ForgetSupervisors(keep func(node string) bool)
	ForgetTopology(id string)
	HeardSince(topology string, id storm.ExecutorID, moment time.Time) bool
	Poll() (j model.Verdict, ok bool)
	PollInterval() time.Duration
	StartPolling()
	Timeout() time.Duration
	Verdict(now time.Time) model.Verdict
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Health is what this package needs from package health.
type Health interface {
	SupervisorLost(id, host string, since time.Time)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Migration is what this package needs from package migration.
type Migration interface {
	Current() *model.Migration
	IsSlow(node string) bool
	MoveStates(ctx context.Context, before, after *model.Topology, due time.Time, switchOver func())
}

// MultiSite is what this package needs from package multisite.
type MultiSite interface {
	Exclusive(do func() error) error
}

// Replication is what this package needs from package replication.
type Replication interface {
	AddSchedulerInput(ctx context.Context, in *scheduler.Input, topologies []*model.Topology, lost map[string]bool)
	HasState(t *model.Topology) (has, known bool)
	Wake()
}

// Loop assigns executors to slots and carries out the life cycle of topologies. Its exported methods are safe for concurrent use.
type Loop struct {
	Deps
	// Passes records how long each pass takes.
	Passes histogram.Histogram
	cfg    Config

	// started is the origin of the times that the scheduler's blacklist uses.
	started time.Time
	pusher  *pusher
	delays  delays
	pools   poolCache
	hosted  hosted
	// wakeup makes the loop check what is due, and needPass tells it that a pass is wanted.
	wakeup   chan struct{}
	needPass atomic.Bool
	// supervisorsChanged makes followSupervisors read the registrations.
	supervisorsChanged chan struct{}
	// rebalances holds the *rebalance in progress of each topology id, and background runs their slow steps.
	rebalances sync.Map
	background sync.WaitGroup

	// Only the loop's goroutine changes the remaining fields. Others may read verdict and blacklist within model.Model.Change.

	// verdict is the failure detector's verdict at the last pass.
	verdict model.Verdict
	// blacklist is the scheduler's record of unreliable supervisors, which each pass hands to the next.
	blacklist scheduler.Blacklist
	// restUntil is the earliest time at which the next pass may begin.
	restUntil time.Time
}

// New returns a Loop for a Nimbus that started at the given time. It starts nothing.
func New(cfg Config, started time.Time, log *zap.Logger) *Loop {
	sl := &Loop{cfg: cfg, started: started, wakeup: make(chan struct{}, 1), supervisorsChanged: make(chan struct{}, 1)}
	sl.hosted = hosted{questions: make(chan *question, 1), fromScratch: map[string]*model.Code{}}
	sl.pusher = newPusher(log, sl.findTarget)
	return sl
}

// Run follows the supervisors' registrations, schedules, and pushes assignments until ctx ends.
func (sl *Loop) Run(ctx context.Context) error {
	defer sl.background.Wait()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return sl.Store.WatchSupervisors(ctx, sl.ReadSupervisors) })
	group.Go(func() error { return sl.loop(ctx) })
	group.Go(func() error { return sl.followSupervisors(ctx, sl.supervisorsChanged) })
	if sl.Plugin != nil {
		group.Go(func() error { return sl.consult(ctx) })
	}
	group.Go(func() error { return sl.pusher.run(ctx) })
	return group.Wait()
}
