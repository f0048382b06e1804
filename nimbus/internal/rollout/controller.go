// SPDX-License-Identifier: Apache-2.0

// The Controller: its settings, its collaborators and its loop.

package rollout

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Controller.
type Config struct {
	// Conf is Nimbus's conf.
	Conf config.Conf
	// Supervisors secures the calls to supervisors. It may be nil.
	Supervisors *thriftauth.Client
	// Connect, if not nil, replaces the Thrift connections to supervisors, for a simulation.
	Connect func(addr string) Supervisor
}

// Deps holds the collaborators of a Controller. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Blobs       Blobs
	Catalog     Catalog
	Credentials Credentials
	Detector    Detector
	Events      Events
	Intake      Intake
	Leader      Leader
	MultiSite   MultiSite
	Replication Replication
	Sites       Sites
	Scheduling  Scheduling
	States      relay.Caller
	Statistics  Statistics
	Log         *zap.Logger
	Now         func() time.Time
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	znode.Session
	Batch() *cluster.Batch
	Commit(ctx context.Context, batch *cluster.Batch) error
	Credentials(ctx context.Context, topologyID string) (*storm.Credentials, error)
	Errors(ctx context.Context, topologyID, component string) ([]*storm.ErrorInfo, error)
	Faulty(ctx context.Context, topologyID string) (map[string]bool, error)
	RemoveProfileRequests(ctx context.Context, topologyID string) error
}

// Blobs is the part of the blob store that this package uses.
type Blobs interface {
	Keys() []string
	Open(key string) (*blobstore.Blob, error)
}

// Catalog is what this package needs from package catalog.
type Catalog interface {
	ReadCode(ctx context.Context, id string) (*model.Code, error)
	Withdraw(ctx context.Context, id string)
}

// Credentials is what this package needs from package credentials.
type Credentials interface {
	Obtain(ctx context.Context, s *model.Submission) error
	Stage(ctx context.Context, batch *cluster.Batch, s *model.Submission) error
}

// Detector is what this package needs from package failure.
type Detector interface {
	AcceptsWork(node string, now time.Time) bool
	DeathsOf(topology string, slot model.Slot, now time.Time) model.WorkerDeaths
	HeardSince(topology string, id storm.ExecutorID, moment time.Time) bool
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Submit holds the arguments of Storm's submit call.
type Submit struct {
	Name, Jar, Conf string
	Topology        *storm.StormTopology
	Options         *storm.SubmitOptions
	// Replaces is true if it is the next version of a running topology.
	Replaces bool
}

// Intake is the code of submits, which Nimbus lends to this package.
type Intake interface {
	// Authorize refuses a caller who may not replace a topology, and User names the caller for the history of the topology with a name.
	Authorize(ctx context.Context, t *model.Topology) error
	User(ctx context.Context, name string) string
	// Submit makes an ordinary submit. Admit makes only its checks, and Readmit makes them for the code of an earlier version of t.
	Submit(ctx context.Context, s Submit) error
	Admit(ctx context.Context, s Submit) (*model.Submission, error)
	Readmit(ctx context.Context, t *model.Topology, earlier *model.Code, kind update.Kind) (*model.Submission, error)
	// StoreBlobs stores and replicates the blobs of a submission. It leaves to the batch what remains to be registered.
	StoreBlobs(ctx context.Context, s *model.Submission, batch *cluster.Batch) error
	// FetchBlobs fetches those blobs of a version that only other Nimbuses have.
	FetchBlobs(ctx context.Context, id string) error
	// BatchFor returns a batch that creates znodes with the access lists of a new topology. Created is called once it exists.
	BatchFor(t *model.Topology) *cluster.Batch
	Created(t *model.Topology)
}

// Leader is what this package needs from package election.
type Leader interface {
	AssertLeader() error
	Ready() bool
	Reload()
}

// MultiSite is what this package needs from package multisite.
type MultiSite interface {
	Allocate(t *model.Topology) error
	Announce(ctx context.Context, id string, next *model.Topology) error
	CheckReleases(ctx context.Context, t *model.Topology) error
	EndConversion(ctx context.Context, id string) error
	Exclusive(do func() error) error
	Order(ctx context.Context, t *model.Topology, do func() error, note func(*multisite.Order)) error
	Plan(id, name, home string, placement multisite.Placement, c *model.Code, active bool) (*model.MultiSite, error)
	ReportTrouble(ctx context.Context, id string, trouble multisite.Trouble, judged bool) error
}

// Sites is the part of the sites' znodes that this package uses.
type Sites interface {
	Holdings(ctx context.Context) ([]multisite.Holding, error)
	Report(ctx context.Context) (sitestore.Report, error)
}

// Replication is what this package needs from package replication.
type Replication interface {
	IsLoading(t *model.Topology) bool
	StatefulComponents() func(t *model.Topology, component string) bool
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	PlaceSuccessor(ctx context.Context, old, next *model.Topology) (*storm.Assignment, error)
	Release(id string)
	StageSuccessor(ctx context.Context, batch *cluster.Batch, old, next *model.Topology)
	Succeed(old, next *model.Topology, versions *model.Versions)
	Vacate(ctx context.Context, t *model.Topology, nodes []string) error
	WriteBase(ctx context.Context, id string, base *storm.StormBase) error
}

// Statistics is what this package needs from package statistics.
type Statistics interface {
	AllSites(ctx context.Context, t *model.Topology) (*model.CombinedStats, error)
	Halts(ctx context.Context, t *model.Topology) ([]problems.Halt, error)
	Local(ctx context.Context, t *model.Topology) (*stats.Topology, error)
}

// Controller carries out updates and rollbacks. It is safe for concurrent use.
type Controller struct {
	Deps
	cfg    Config
	wakeup chan struct{}
	// watched holds the ids of the site parts whose workers are being watched for their home.
	watched sync.Map

	// mu guards the remaining fields. No other lock is taken while it is held.
	mu sync.Mutex
	// driven holds the progress of each topology name for which a driver runs.
	driven map[string]progress
	// expected holds until when each caller counts as about to submit an update.
	expected map[string]time.Time
}

// progress is what the driver of a version is waiting for.
type progress struct {
	id, waiting string
	idle        bool
}

// New returns an idle Controller. It starts nothing.
func New(cfg Config) *Controller {
	return &Controller{cfg: cfg, wakeup: make(chan struct{}, 1), driven: map[string]progress{}, expected: map[string]time.Time{}}
}

// Wake makes Run look at the histories, and returns at once.
func (c *Controller) Wake() {
	select {
	case c.wakeup <- struct{}{}:
	default:
	}
}

// sweepEvery is how often Run looks for the histories of killed topologies, while there are any histories.
const sweepEvery = 2 * time.Second

// Run drives each update in progress, watches the site parts of other sites' updates, and removes the histories of killed topologies,
// until ctx ends.
func (c *Controller) Run(ctx context.Context) error {
	var drivers sync.WaitGroup
	defer drivers.Wait()
	drivers.Go(func() { c.followScattered(ctx) })
	for {
		var sweep <-chan time.Time
		if c.Leader.Ready() {
			all := c.Model.AllVersions()
			for _, v := range all {
				if !c.Model.Has(v.Current().ID) {
					c.forget(ctx, v)
				} else if inProgress(v) != nil && c.claim(v.Name) {
					drivers.Go(func() { c.drive(ctx, v.Name) })
				}
			}
			c.watchParts(ctx, &drivers)
			if len(all) > 0 {
				sweep = time.After(sweepEvery)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.wakeup:
		case <-sweep:
		}
	}
}

// inProgress returns the version for which a step is due, or nil. v may be nil.
func inProgress(v *model.Versions) *model.Version {
	if next := v.Pending(); next != nil || v == nil || v.Current().Status.Settled() {
		return next
	}
	return v.Current()
}

// claim reports whether the caller may start the driver of a name.
func (c *Controller) claim(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, taken := c.driven[name]
	if !taken {
		c.driven[name] = progress{}
	}
	return !taken
}

// seconds returns a setting of a topology, or else that of the cluster.
func (c *Controller) seconds(t *model.Topology, key string, def int64) time.Duration {
	return time.Duration(min(t.Code.Conf.Int(key, c.cfg.Conf.Int(key, def)), 1<<30)) * time.Second
}
