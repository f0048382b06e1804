// SPDX-License-Identifier: Apache-2.0

// The Keeper: its settings, its collaborators and its loops.

package credentials

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/autocreds"
	"github.com/gust-stream/gust/internal/footprint"
	"github.com/gust-stream/gust/internal/workertoken"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// retryAfter is the wait before a round is repeated that failed in the cluster state.
const retryAfter = 5 * time.Second

// Config holds the settings of a Keeper.
type Config struct {
	// TokenLifetime is how long a worker token is valid, or 0 if the cluster has no tokens.
	TokenLifetime time.Duration
	// RenewEvery is the time between two rounds of renewals.
	RenewEvery time.Duration
	Format     cluster.Format
}

// Deps holds the collaborators of a Keeper. They must be set before any method is called.
type Deps struct {
	Model     *model.Model
	Store     Store
	Leader    Leader
	Plugins   Plugins
	MultiSite MultiSite
	Log       *zap.Logger
	Now       func() time.Time
}

// Store is the fenced cluster state.
type Store interface {
	workertoken.Keys
	Batch() *cluster.Batch
	Credentials(ctx context.Context, topologyID string) (*storm.Credentials, error)
	Storms(ctx context.Context) ([]string, error)
	WatchStorms(ctx context.Context, changed func()) error
	TokenKeyVersions(ctx context.Context, service workertoken.Service, topologyID string) ([]int64, error)
	TokenKeyTopologies(ctx context.Context, service workertoken.Service) ([]string, error)
	RemoveTokenKeys(ctx context.Context, service workertoken.Service, topologyID string) error
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Plugins is what this package needs from package plugins.
type Plugins interface {
	ObtainCredentials(ctx context.Context, request autocreds.Request) (map[string]string, error)
	Renews() bool
	RenewCredentials(ctx context.Context, request autocreds.Request) (map[string]string, error)
	ReportRenewals(ctx context.Context, err error)
}

// MultiSite is what this package needs from package multisite.
type MultiSite interface {
	Revise(ctx context.Context, changed func(*model.Topology) bool) error
}

// Keeper maintains the credentials of all topologies. It has no state of its own, and is safe for concurrent use.
type Keeper struct {
	Deps
	cfg Config
	// Each of these wakes one loop.
	tokensDue, sweepDue, renewersDue chan struct{}
}

// New returns a Keeper, and starts nothing.
func New(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, tokensDue: make(chan struct{}, 1), sweepDue: make(chan struct{}, 1), renewersDue: make(chan struct{}, 1)}
}

func (k *Keeper) issuesTokens() bool { return k.cfg.TokenLifetime > 0 }

// Needed reports whether Run has anything to do.
func (k *Keeper) Needed() bool { return k.issuesTokens() || k.Plugins.Renews() }

// Wake starts a round of everything. A new leader calls it, because it cannot know how long ago the last round was.
func (k *Keeper) Wake() {
	wake(k.tokensDue)
	wake(k.sweepDue)
	wake(k.renewersDue)
}

func wake(due chan<- struct{}) {
	select {
	case due <- struct{}{}:
	default:
	}
}

// Run renews credentials and removes keys until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	repeat := func(every time.Duration, due <-chan struct{}, failure string, round func(context.Context) error) {
		group.Go(footprint.Steady(ctx, func(ctx context.Context) error { return k.repeat(ctx, every, due, failure, round) }))
	}
	if k.issuesTokens() {
		// However seldom the renewers run, a token is replaced while a quarter of its lifetime is left.
		repeat(min(k.cfg.RenewEvery, k.cfg.TokenLifetime/4), k.tokensDue, "cannot renew worker tokens", k.renewAllTokens)
		repeat(k.cfg.RenewEvery, k.sweepDue, "cannot remove the token keys of ended topologies", k.sweep)
		group.Go(func() error { return k.Store.WatchStorms(ctx, func() { wake(k.sweepDue) }) })
	}
	if k.Plugins.Renews() {
		repeat(k.cfg.RenewEvery, k.renewersDue, "cannot renew credentials", k.runRenewers)
	}
	return group.Wait()
}

// repeat runs a round periodically and when it is due, while this Nimbus leads.
func (k *Keeper) repeat(ctx context.Context, every time.Duration, due <-chan struct{}, failure string, round func(context.Context) error) error {
	timer := time.NewTimer(every)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
		case <-due:
		}
		timer.Reset(every)
		if !k.Leader.Ready() {
			continue
		}
		if err := round(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn(failure, zap.Error(err))
			if errors.Is(err, cluster.ErrUnreachable) || errors.Is(err, cluster.ErrOutcomeUnknown) {
				timer.Reset(min(every, retryAfter))
			}
		}
	}
}
