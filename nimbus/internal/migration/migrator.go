// SPDX-License-Identifier: Apache-2.0

// The Migrator: its settings, its collaborators and its state.

package migration

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Migrator. The fields of nimbus.Config describe them.
type Config struct {
	Conf            config.Conf
	StragglersEvery time.Duration
}

// Deps holds the collaborators of a Migrator. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Detector    Detector
	Events      Events
	Leader      Leader
	Replication Replication
	Scheduling  Scheduling
	Statistics  Statistics
	Log         *zap.Logger
	Now         func() time.Time

	// Find returns the topology with the name that an operator gave. It fails if this Nimbus is not the leader.
	Find func(ctx context.Context, name string) (*model.Topology, error)
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	PublishMigration(ctx context.Context, a cluster.PendingMigration) error
	PendingMigration(ctx context.Context) (cluster.PendingMigration, error)
	MoveAnswer(ctx context.Context) (cluster.MoveAnswer, error)
	SetStragglers(ctx context.Context, events []cluster.Event) error
	WatchWorkerBeat(ctx context.Context, topologyID, node string, port int64, changed func(*storm.ClusterWorkerHeartbeat)) error
	WithdrawMigration(ctx context.Context) error
}

// Detector is what this package needs from package failure.
type Detector interface {
	AcceptsWork(node string, now time.Time) bool
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Replication is what this package needs from package replication.
type Replication interface {
	CompatibleTargets(t *model.Topology, id storm.ExecutorID, open map[string][]int64) map[string][]int64
	IsLoading(t *model.Topology) bool
	Wake()
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	Reassign(t *model.Topology, slots map[storm.ExecutorID]model.Slot, fromScratch bool, now time.Time) model.Reassignment
	RoomFor(all []*model.Topology, t *model.Topology, executors []storm.ExecutorID) func(model.Slot) bool
	Schedule()
	SupervisorRacks() map[string]string
	WriteAssignment(ctx context.Context, c model.Reassignment) error
	WriteBase(ctx context.Context, id string, base *storm.StormBase) error
}

// Statistics is what this package needs from package statistics.
type Statistics interface {
	Local(ctx context.Context, t *model.Topology) (*stats.Topology, error)
	Recent(ctx context.Context, t *model.Topology, age time.Duration) (*stats.Topology, error)
}

// Migrator migrates executors between supervisors, one migration at a time. It is safe for concurrent use.
type Migrator struct {
	Deps
	cfg Config

	// busy is held for the whole of a migration. It is taken before mu and before model.Model.Change.
	busy sync.Mutex
	// mu is held while the announcement in the cluster state is written or removed.
	mu sync.Mutex
	// current is the migration in progress, or nil. It is set with mu held.
	current atomic.Pointer[migration]
	// before is the topology with its old assignment while its keyed states wait for the last commit, and nil otherwise.
	before atomic.Pointer[model.Topology]
	// slow holds when each supervisor was last found to be slow. The map is replaced, never modified.
	slow atomic.Pointer[map[string]time.Time]
	// arranged has the ids of the dataflows that lack a worker because an operator has moved its tasks.
	arranged sync.Map
	// stopping is set when the context of Run ends. Calls continue for a moment after that, but records and events are no longer written.
	stopping atomic.Bool
}

// New returns an idle Migrator. It starts nothing.
func New(cfg Config) *Migrator { return &Migrator{cfg: cfg} }

// Run detects stragglers and migrates them off slow machines until ctx ends.
func (mg *Migrator) Run(ctx context.Context) error {
	context.AfterFunc(ctx, func() { mg.stopping.Store(true) })
	var returns sync.WaitGroup
	defer returns.Wait()
	returns.Go(func() { mg.watchReturns(ctx) })
	returns.Go(func() { mg.endOrphanedPauses(ctx) })
	return mg.watchStragglers(ctx)
}
