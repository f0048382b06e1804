// SPDX-License-Identifier: Apache-2.0

// The Drainer: its collaborators, its znodes and the calls of clients.

package drain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

// Config holds the settings of a Drainer.
type Config struct {
	// Conf is Nimbus's conf, and GustVersion the version of this program.
	Conf        config.Conf
	GustVersion string
}

// Deps holds the collaborators of a Drainer. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Detector    Detector
	Events      Events
	Leader      Leader
	Migration   Migration
	Replication Replication
	Scheduling  Scheduling
	Statistics  Statistics
	Log         *zap.Logger
	Now         func() time.Time

	// Caller names the client of a call.
	Caller func(ctx context.Context) string
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	znode.Session
	Batch() *cluster.Batch
	Commit(ctx context.Context, batch *cluster.Batch) error
	NimbusVersions(ctx context.Context) (map[string]string, error)
}

// Detector is what this package needs from package failure.
type Detector interface {
	AcceptsWork(node string, now time.Time) bool
	DeathsOf(topology string, slot model.Slot, now time.Time) model.WorkerDeaths
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	AssertLeader() error
	Ready() bool
	Reload()
}

// Migration is what this package needs from package migration.
type Migration interface {
	Evacuate(ctx context.Context, t *model.Topology, from model.Slot) (again bool, _ error)
	Rehearse(all []*model.Topology, id string, from model.Slot, open map[string][]int64, budget model.StateBudget) ([]*model.Topology, error)
	Targets() map[string][]int64
}

// Replication is what this package needs from package replication.
type Replication interface {
	Holdings(ctx context.Context) (*model.Holdings, error)
	SizesOn(ctx context.Context, node string) map[stateapi.Name]uint64
	Wake()
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	ReadSupervisors()
	Schedule()
}

// Statistics is what this package needs from package statistics.
type Statistics interface {
	Local(ctx context.Context, t *model.Topology) (*stats.Topology, error)
}

// Drainer carries out drains. It is safe for concurrent use.
type Drainer struct {
	Deps
	cfg      Config
	wakeup   chan struct{}
	arrivals *arrivals

	// mu guards failed and stuck. No other lock is taken while it is held.
	mu sync.Mutex
	// failed holds the workers whose last migration was abandoned.
	failed map[workerID]failure
	// stuck lists the drains that could not go on in the last round.
	stuck []problems.Drain
}

// New returns an idle Drainer. It starts nothing.
func New(cfg Config) *Drainer {
	return &Drainer{cfg: cfg, wakeup: make(chan struct{}, 1), arrivals: newArrivals(), failed: map[workerID]failure{}}
}

// drainsDir has a child for each drain.
const drainsDir = "/gust-drains"

// Load reads the drains into the model. A new leader calls it before it schedules.
func (d *Drainer) Load(ctx context.Context) error {
	children, err := d.Store.Nodes().Children(ctx, drainsDir)
	if err != nil {
		return err
	}
	all := model.Drains{}
	reserve := znode.NewReserve(znode.MaxPayload)
	for _, child := range children {
		order, changes, err := znode.ReadListed[model.Drain](ctx, d.Store.Nodes(), drainsDir+"/"+child, reserve)
		if err != nil && changes == 0 { // The name of a damaged znode says enough.
			return err
		}
		if host, err := url.PathUnescape(child); err == nil && changes > 0 {
			all[host] = order
		}
	}
	d.Model.SetDrains(all)
	return nil
}

// store writes the drain of a host, or removes it if order is nil. It is called within model.Model.ChangeAll.
func (d *Drainer) store(ctx context.Context, host string, order *model.Drain, kind cluster.EventKind, why string) error {
	if err := d.Leader.AssertLeader(); err != nil {
		return err
	}
	all, batch := model.Drains{}, d.Store.Batch()
	maps.Copy(all, d.Model.OrderedDrains())
	if order == nil {
		delete(all, host)
		batch.Nodes().Remove(drainsDir, url.PathEscape(host))
	} else {
		all[host] = *order
		batch.Nodes().SetJSON(drainsDir, url.PathEscape(host), order)
	}
	if err := d.Store.Commit(ctx, batch); err != nil {
		if errors.Is(err, cluster.ErrOutcomeUnknown) || ctx.Err() != nil {
			d.Leader.Reload()
		}
		return err
	}
	d.Model.SetDrains(all)
	d.Log.Info(string(kind), zap.String("host", host), zap.String("why", why))
	d.Events.Add(cluster.Event{Kind: kind, Host: host, Why: why})
	d.Scheduling.Schedule()
	d.Replication.Wake()
	d.Wake()
	return nil
}

// Drain begins or ends a drain, and returns once that is stored. Beginning one that is in force only reports its progress.
func (d *Drainer) Drain(ctx context.Context, r machines.Request) (machines.Drain, error) {
	if err := d.Leader.AssertLeader(); err != nil {
		return machines.Drain{}, err
	}
	if r.Undo {
		return machines.Drain{Host: r.Host}, d.undo(ctx, r)
	}
	holdings, err := d.Replication.Holdings(ctx)
	if err != nil {
		return machines.Drain{}, err
	}
	var progress machines.Drain
	err = d.Model.ChangeAll(func() error {
		all := model.Drains{}
		maps.Copy(all, d.Model.Drains())
		order, known := d.Model.OrderedDrains()[r.Host]
		if !known {
			if !d.hasSupervisor(r.Host) {
				return extension.WithCode(extension.NotFound, fmt.Errorf("no running supervisor has the host or id %.200q", r.Host))
			}
			order = model.Drain{Since: d.Now().UnixMilli(), By: d.Caller(ctx)}
			all[r.Host] = order
		}
		progress = d.survey(ctx, all, holdings).progress(r.Host)
		if !known && !r.Force && len(progress.Obstacles) > 0 {
			return extension.WithCode(extension.Conflict, fmt.Errorf("%s is not drained, because %s; make room, or let --force move what can move",
				r.Host, strings.Join(progress.Obstacles, "; and ")))
		}
		if known || r.DryRun {
			return nil
		}
		return d.store(ctx, r.Host, &order, cluster.DrainBegun, "by "+order.By)
	})
	return progress, err
}

func (d *Drainer) hasSupervisor(name string) bool {
	for node, info := range d.Model.Supervisors() {
		if name != "" && (node == name || info.Hostname == name) {
			return true
		}
	}
	return false
}

// undo ends the drain of a supervisor, or that of a host together with those of its supervisors.
func (d *Drainer) undo(ctx context.Context, r machines.Request) error {
	return d.Model.ChangeAll(func() error {
		all := d.Model.OrderedDrains()
		host := d.Model.HostOf(r.Host)
		if _, drained := all[host]; drained && host != r.Host {
			return extension.WithCode(extension.Conflict, fmt.Errorf("the supervisor %.200q would stay drained with its host; undo the drain of %s", r.Host, host))
		}
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
			return r.Host == "" || name != r.Host && d.Model.HostOf(name) != r.Host
		})
		if len(names) == 0 {
			return extension.WithCode(extension.NotFound, fmt.Errorf("%.200q is not drained; gust drain lists what is", r.Host))
		}
		if r.DryRun {
			return nil
		}
		for _, name := range names {
			if err := d.store(ctx, name, nil, cluster.DrainUndone, "by "+d.Caller(ctx)); err != nil {
				return err
			}
		}
		return nil
	})
}

// List returns the drains with their progress, and the versions of the daemons.
func (d *Drainer) List(ctx context.Context, _ struct{}) (machines.List, error) {
	list := machines.List{Drains: []machines.Drain{}, Nimbus: d.cfg.GustVersion, Supervisors: map[string]string{}}
	if err := d.Leader.AssertLeader(); err != nil {
		return list, err
	}
	list.Nimbuses, _ = d.Store.NimbusVersions(ctx) // The drains matter more.
	for node, info := range d.Model.Supervisors() {
		if version := cluster.GustVersion(info); version != "" {
			list.Supervisors[node] = version
		}
	}
	all := d.Model.Drains()
	if len(all) == 0 {
		return list, nil
	}
	holdings, err := d.Replication.Holdings(ctx)
	if err != nil {
		return list, err
	}
	s := d.survey(ctx, all, holdings)
	for _, host := range slices.Sorted(maps.Keys(all)) {
		list.Drains = append(list.Drains, s.progress(host))
	}
	return list, nil
}
