// SPDX-License-Identifier: Apache-2.0

// The Controller: its settings, its collaborators and its state.

package replication

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Controller. The fields of nimbus.Config describe them.
type Config struct {
	Conf        config.Conf
	Detection   time.Duration
	ListenAddr  string
	SiteName    string
	TaskTimeout time.Duration
	// Register is the path of the register, or is empty for none.
	Register string
}

// Deps holds the collaborators of a Controller. They must be set before any method is called.
type Deps struct {
	Model      *model.Model
	Detector   Detector
	Drains     Drains
	Events     Events
	Leader     Leader
	Migration  Migration
	Scheduling Scheduling
	Sites      Sites
	States     States
	Statistics Statistics
	Log        *zap.Logger
	Now        func() time.Time
}

// Detector is what this package needs from package failure.
type Detector interface {
	DeathsOf(topology string, slot model.Slot, now time.Time) model.WorkerDeaths
	HeardSince(topology string, id storm.ExecutorID, moment time.Time) bool
	InDoubt(node string, now time.Time) bool
	IsWaking(node string, now time.Time) bool
	Overdue(node string, registered bool, now time.Time) bool
	PeerSilence(node string, now time.Time) time.Duration
	PollInterval() time.Duration
	SupervisorSilence(node string, now time.Time) (silence time.Duration, reported bool)
	Timeout() time.Duration
}

// Drains is what this package needs from package drain.
type Drains interface {
	Wake()
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Migration is what this package needs from package migration.
type Migration interface {
	Current() *model.Migration
	ForKeyedState(t *model.Topology) *model.Topology
	WithdrawOrphan(ctx context.Context) error
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	Schedule()
	WriteBase(ctx context.Context, id string, base *storm.StormBase) error
}

// Sites is the part of the sites' znodes that this package uses.
type Sites interface {
	Report(ctx context.Context) (sitestore.Report, error)
	HomeUser(ctx context.Context, home, name string) (string, error)
	SetHomeUser(ctx context.Context, home, name, user string) error
	SetHoldings(ctx context.Context, holdings []multisite.Holding) error
}

// States is the part of the keyed states' znodes that this package uses.
type States interface {
	Apply(ctx context.Context, updates []statestore.Update) error
	Claims(ctx context.Context) (map[stateapi.Name][]replica.Claim, error)
	ForgetRemoval(ctx context.Context, name stateapi.Name) error
	Hosts(ctx context.Context) (map[string]statestore.Host, error)
	Inventories(ctx context.Context) (map[string]statestore.Inventory, error)
	Inventory(ctx context.Context, supervisorID string) (statestore.Inventory, error)
	Key(ctx context.Context) ([]byte, error)
	Record(ctx context.Context, name stateapi.Name) (statestore.Record, error)
	Records(ctx context.Context) (records []statestore.Record, after uint64, err error)
	RecordsOf(ctx context.Context, topology, owner string) ([]replica.SetRecord, error)
	Loads(ctx context.Context) ([]statestore.Load, error)
	RemoveLoad(ctx context.Context, id string) error
	SetLoad(ctx context.Context, load statestore.Load) error
	Removals(ctx context.Context) (map[stateapi.Name]statestore.Removal, error)
	RemoveClaim(ctx context.Context, name stateapi.Name, from replica.Peer) error
	Reports(ctx context.Context) (reports []statestore.Report, err error)
	StartSurvey(ctx context.Context, term uint64) error
	Survey(ctx context.Context) (uint64, error)
	WatchClaims(ctx context.Context, changed func()) error
	WatchHosts(ctx context.Context, changed func()) error
	WatchReports(ctx context.Context, changed func()) error
}

// Statistics is what this package needs from package statistics.
type Statistics interface {
	Local(ctx context.Context, t *model.Topology) (*stats.Topology, error)
}

// Controller decides on the primary and the replica hosts of each keyed state. It is safe for concurrent use. It needs no lock,
// because its copy of the records belongs to the goroutine of Run and other goroutines read an immutable snapshot.
type Controller struct {
	Deps
	cfg Config

	// wakeup makes Run read the supervisors' reports and reconcile the records.
	wakeup       chan struct{}
	marksChanged chan struct{}
	// holdingsWanted queues the calls of Holdings.
	holdingsWanted chan chan<- *model.Holdings
	// registers has the newest register that is not written yet.
	registers chan register
	// snapshot is the result of the last reconciliation. It is nil before the first one.
	snapshot atomic.Pointer[snapshot]
	// progress is the last reading of the recoveries' progress. It is nil before the first one.
	progress atomic.Pointer[recoveryProgress]
	// unregistered is when an unregistered supervisor last sent a heartbeat, in Unix nanoseconds. The survey waits for such supervisors.
	unregistered atomic.Int64
	// loads tells whether a committed load may be waiting for its records.
	loads loadWatch
	needs needs
	// unopened has the states that their bolts have not opened, by topology id.
	unopened atomic.Pointer[map[string][]string]
	// acceptedEmpty maps the tasks that may start empty to the term of the survey in which an operator has said so.
	acceptedEmpty sync.Map
	// symptoms holds the supervisors' reports, and sick the faults that were last found in them.
	symptoms symptomTable
	sick     atomic.Pointer[[]problems.Sick]
	// separations is like sick, for the links between workers.
	separations atomic.Pointer[[]problems.Separation]
}

// New returns a Controller that has read no records. It starts nothing.
func New(cfg Config) *Controller {
	return &Controller{
		cfg: cfg, marksChanged: make(chan struct{}, 1), wakeup: make(chan struct{}, 1), holdingsWanted: make(chan chan<- *model.Holdings, 64),
		needs: needs{until: map[stateapi.Name]time.Time{}}, registers: make(chan register, 1),
	}
}
