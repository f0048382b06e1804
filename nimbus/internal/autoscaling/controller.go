// SPDX-License-Identifier: Apache-2.0

// The Controller: its collaborators, its records and their store.

package autoscaling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/autoscale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// Deps holds the collaborators of a Controller. They must be set before any method is called.
type Deps struct {
	Conf        config.Conf
	Model       *model.Model
	Store       *cluster.State
	Events      Events
	Health      Health
	Leader      Leader
	Rollout     Rollout
	Replication Replication
	Log         *zap.Logger
	Now         func() time.Time

	// Find returns the topology with the name that an operator gave. It fails if this Nimbus is not the leader.
	Find func(ctx context.Context, name string) (*model.Topology, error)
	// Caller returns who has made a call.
	Caller    func(ctx context.Context) string
	Rebalance func(ctx context.Context, name string, options *storm.RebalanceOptions) error
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Health is what this package needs from package health.
type Health interface {
	Flow(ctx context.Context, q monitor.Query) (monitor.Flow, error)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
	Reload()
}

// Replication is what this package needs from package replication.
type Replication interface {
	IsLoading(t *model.Topology) bool
}

// Rollout is what this package needs from package rollout.
type Rollout interface {
	Resize(ctx context.Context, t *model.Topology, executors, tasks map[string]int32, dryRun bool) error
	Settled(t *model.Topology) bool
}

// recordsDir has a child for each topology with autoscaling.
const recordsDir = "/gust-autoscale"

// record is immutable once it is stored.
type record struct {
	// ID is that of a recent version. Another topology with the same name does not inherit the record.
	ID    string                     `json:"id"`
	Bolts map[string]autoscale.State `json:"bolts"`
}

// window returns the time between decisions, which all bolts share.
func (r *record) window() time.Duration {
	secs := 0
	for _, s := range r.Bolts {
		secs = max(secs, s.WindowSecs)
	}
	return time.Duration(secs) * time.Second
}

// Controller scales bolts. It is safe for concurrent use.
type Controller struct {
	Deps
	wake chan struct{}

	// mu is held while a record is read, changed and stored. Load cannot take it, because it runs within the model's lock.
	mu sync.Mutex
	// records is keyed by the topologies' names. The map is replaced, and never changed.
	records atomic.Pointer[map[string]*record]
}

// New returns a Controller. It starts nothing.
func New() *Controller {
	c := &Controller{wake: make(chan struct{}, 1)}
	c.records.Store(&map[string]*record{})
	return c
}

// Load reads the records. A new leader calls it.
func (c *Controller) Load(ctx context.Context) error {
	all := map[string]*record{}
	err := znode.EachJSON(ctx, c.Store.Nodes(), recordsDir, func(name string, r record, _ int32) {
		for id, s := range r.Bolts {
			if valid, err := autoscale.Configure(s.Bounds, s.Bounds); err != nil || valid != s.Bounds {
				c.Log.Error("the stored bounds of a bolt are not valid; not scaling it", zap.String("topology", name), zap.String("component_id", id))
				delete(r.Bolts, id)
			}
		}
		if len(r.Bolts) > 0 {
			all[name] = &r
		}
	})
	if err != nil {
		return fmt.Errorf("read the settings of autoscaling: %w", err)
	}
	c.records.Store(&all)
	c.wakeUp()
	return nil
}

func (c *Controller) wakeUp() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// recordOf returns the record of a topology, which has no bolts if autoscaling is off.
func (c *Controller) recordOf(t *model.Topology) *record {
	if r := (*c.records.Load())[t.Name()]; r != nil {
		if owner := c.Model.ByVersionID(r.ID); owner != nil && owner.ID == t.ID {
			return r
		}
	}
	return &record{ID: t.ID}
}

// store writes a record, or removes one without bolts. The caller holds mu.
func (c *Controller) store(ctx context.Context, name string, r *record) error {
	before, batch := c.records.Load(), c.Store.Batch()
	if len(r.Bolts) > 0 {
		batch.Nodes().SetJSON(recordsDir, name, r)
	} else {
		batch.Nodes().Remove(recordsDir, name)
	}
	if err := batch.Commit(context.WithoutCancel(ctx)); err != nil {
		if errors.Is(err, cluster.ErrOutcomeUnknown) {
			c.Leader.Reload()
		}
		return fmt.Errorf("store the settings of autoscaling: %w", err)
	}
	if !c.keep(before, name, r) {
		return c.Load(ctx) // A concurrent Load may have missed the write.
	}
	return nil
}

// keep replaces a record in memory, unless the records have been loaded since before. The caller holds mu.
func (c *Controller) keep(before *map[string]*record, name string, r *record) bool {
	all := maps.Clone(*before)
	if all[name] = r; len(r.Bolts) == 0 {
		delete(all, name)
	}
	return c.records.CompareAndSwap(before, &all)
}

func (c *Controller) event(t *model.Topology, kind cluster.EventKind, format string, args ...any) {
	why := fmt.Sprintf(format, args...)
	c.Log.Info("autoscaling", zap.String("topology_id", t.ID), zap.String("kind", string(kind)), zap.String("reason", why))
	c.Events.Add(cluster.Event{Time: c.Now().UnixMilli(), Kind: kind, Topology: t.ID, Why: why})
}
