// SPDX-License-Identifier: Apache-2.0

// The Monitor: its settings, its collaborators and its state.

package health

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/security/certfiles"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Monitor. The fields of nimbus.Config describe them.
type Config struct {
	Conf         config.Conf
	Detection    time.Duration
	HistoryEvery time.Duration
	Site         sites.Config
	// Directory has the current peers. Those of Site are the ones at the start.
	Directory *roster.Directory
	// Dirs are the directories in which this Nimbus stores files. The first is storm.local.dir.
	Dirs []string
}

// Deps holds the collaborators of a Monitor. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Blobs       Blobs
	Detector    Detector
	Drains      Drains
	Events      Events
	Leader      Leader
	Plugins     Plugins
	Replication Replication
	Rollout     Rollout
	Scheduling  Scheduling
	Sites       Sites
	Statistics  Statistics
	Log         *zap.Logger
	Now         func() time.Time
	Self        func() cluster.NimbusID
	// StepAside lets another Nimbus lead, if there is one. It must not block.
	StepAside func()
	// Refused returns the addresses that the ports of this Nimbus have refused in the last minute.
	Refused func() []netip.Addr
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	znode.Session
	Stragglers(ctx context.Context) ([]cluster.Event, error)
	ServerDisk(ctx context.Context) (cluster.ServerDisk, error)
}

// Blobs is what this package needs from package blobsync.
type Blobs interface {
	AskOthers(ctx context.Context, ask func(ctx context.Context, addr string, c *storm.NimbusClient) error)
	Replicas(keys []string) int
	Status() problems.Blobs
}

// Detector is what this package needs from package failure.
type Detector interface {
	Awaited(worker model.WorkerID) (model.Wait, bool)
	DeathsOf(topology string, slot model.Slot, now time.Time) model.WorkerDeaths
	HeardSince(topology string, id storm.ExecutorID, moment time.Time) bool
	SupervisorSilence(node string, now time.Time) (silence time.Duration, reported bool)
	WorkerSilence(topology string, id storm.ExecutorID, now time.Time) time.Duration
}

// Drains is what this package needs from package drain.
type Drains interface {
	Stuck() []problems.Drain
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
	Written() uint64
}

// Leader is what this package needs from package election.
type Leader interface {
	AssertLeader() error
	Ready() bool
}

// Plugins is what this package needs from package plugins.
type Plugins interface {
	Faults() []problems.PluginFault
}

// Replication is what this package needs from package replication.
type Replication interface {
	DegradedStates(t *model.Topology) []problems.State
	IdleConflicts() map[string][]problems.State
	Vanished() []string
	LargestOn(ctx context.Context, node string) (problems.Task, bool)
	Sick() []problems.Sick
	SiteWaits() []problems.SiteWait
	Separations() []problems.Separation
}

// Rollout is what this package needs from package rollout.
type Rollout interface {
	HistoryOf(t *model.Topology) update.History
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	RemovalTime(id string) (at time.Time, planned bool)
}

// Sites is the part of the sites' znodes that this package uses.
type Sites interface {
	Report(ctx context.Context) (sitestore.Report, error)
}

// Statistics is what this package needs from package statistics.
type Statistics interface {
	AllSites(ctx context.Context, t *model.Topology) (*model.CombinedStats, error)
	Errors(ctx context.Context, t *model.Topology, now *model.CombinedStats, choice storm.NumErrorsChoice) (map[string][]*storm.ErrorInfo, error)
	FastPathNotices(ctx context.Context, t *model.Topology) ([]problems.FastPathNotice, error)
	Halts(ctx context.Context, t *model.Topology) ([]problems.Halt, error)
	FieldNotices(ctx context.Context, t *model.Topology) ([]problems.FieldNotice, error)
	SpoutSources(ctx context.Context, t *model.Topology, now *model.CombinedStats) ([]model.SpoutSource, error)
}

// Monitor computes the rates, history and problems of all topologies. It is safe for concurrent use.
type Monitor struct {
	Deps
	cfg Config

	// started is when this Nimbus started.
	started time.Time

	// busy is a lock whose wait can be cancelled; see lock. It guards the next four fields, and is taken before all other locks.
	busy chan struct{}
	// view is the latest view, or nil.
	view *view
	// topologies holds what is carried from one view to the next, by topology id.
	topologies map[string]*tracked
	problems   problems.Watch
	// recorded holds, by key, when each problem that has caused an event was last seen.
	recorded map[string]time.Time

	readings readings

	// lost maps the id of each lost supervisor to a problems.Lost.
	lost sync.Map
	// shortages maps the id of each supervisor without room for keyed state to a shortage.
	shortages sync.Map
	// hindrances maps the id of each supervisor whose workers are hindered to a *hindrances.
	hindrances sync.Map
	// clocks maps the id of each supervisor to a clockReading.
	clocks sync.Map
	// rooms holds the free space of the daemons.
	rooms roomTable
	// certificates are those of this Nimbus.
	certificates certfiles.Watch
	// ownDisk is set while the disk of this Nimbus is stalled.
	ownDisk atomic.Pointer[problems.Sick]
	// gatewayDisk is the same for the active gateway.
	gatewayDisk atomic.Pointer[problems.Sick]
	// ensemble is the result of the last probes of ZooKeeper's members, or nil.
	ensemble atomic.Pointer[problems.Ensemble]
	// refusals is the result of the last search for refused machines, or nil.
	refusals atomic.Pointer[[]problems.Refusal]
	// usage holds the CPU and memory of workers.
	usage usageTable
}

// New returns a Monitor for a Nimbus that started at the given time. It starts nothing.
func New(cfg Config, started time.Time) *Monitor {
	return &Monitor{cfg: cfg, started: started, busy: make(chan struct{}, 1), topologies: map[string]*tracked{}, certificates: certfiles.NewWatch(cfg.Conf)}
}
