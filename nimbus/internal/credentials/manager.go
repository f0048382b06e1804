// SPDX-License-Identifier: Apache-2.0

// The Manager: its settings, its collaborators and its loops.

package credentials

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// retryAfter is the wait before a round is repeated that failed in the cluster state.
const retryAfter = 5 * time.Second

// Config holds the settings of a Manager.
type Config struct {
	// TokenLifetime is how long a worker token is valid, or 0 if the cluster has no tokens.
	TokenLifetime time.Duration
	// RenewEvery is the time between two rounds of renewals.
	RenewEvery time.Duration
	Format     cluster.Format
}

// Deps holds the collaborators of a Manager. They must be set before any method is called.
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

// Manager maintains the credentials of all topologies. It has no state of its own, and is safe for concurrent use.
type Manager struct {
	Deps
	cfg Config
	// Each of these wakes one loop.
	tokensDue, sweepDue, renewersDue chan struct{}
}

// New returns a Manager, and starts nothing.
func New(cfg Config) *Manager {
	return &Manager{cfg: cfg, tokensDue: make(chan struct{}, 1), sweepDue: make(chan struct{}, 1), renewersDue: make(chan struct{}, 1)}
}

func (m *Manager) issuesTokens() bool { return m.cfg.TokenLifetime > 0 }

// Needed reports whether Run has anything to do.
func (m *Manager) Needed() bool { return m.issuesTokens() || m.Plugins.Renews() }

// Wake starts a round of everything. A new leader calls it, because it cannot know how long ago the last round was.
func (m *Manager) Wake() {
	wake(m.tokensDue)
	wake(m.sweepDue)
	wake(m.renewersDue)
}

func wake(due chan<- struct{}) {
	select {
	case due <- struct{}{}:
	default:
	}
}

// Run renews credentials and removes keys until ctx ends.
func (m *Manager) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	repeat := func(every time.Duration, due <-chan struct{}, failure string, round func(context.Context) error) {
		group.Go(func() error { return m.repeat(ctx, every, due, failure, round) })
	}
	if m.issuesTokens() {
		// However seldom the renewers run, a token is replaced while a quarter of its lifetime is left.
		repeat(min(m.cfg.RenewEvery, m.cfg.TokenLifetime/4), m.tokensDue, "cannot renew worker tokens", m.renewAllTokens)
		repeat(m.cfg.RenewEvery, m.sweepDue, "cannot remove the token keys of ended topologies", m.sweep)
		group.Go(func() error { return m.Store.WatchStorms(ctx, func() { wake(m.sweepDue) }) })
	}
	if m.Plugins.Renews() {
		repeat(m.cfg.RenewEvery, m.renewersDue, "cannot renew credentials", m.runRenewers)
	}
	return group.Wait()
}

// repeat runs a round periodically and when it is due, while this Nimbus leads.
func (m *Manager) repeat(ctx context.Context, every time.Duration, due <-chan struct{}, failure string, round func(context.Context) error) error {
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
		if !m.Leader.Ready() {
			continue
		}
		if err := round(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn(failure, zap.Error(err))
			if errors.Is(err, cluster.ErrUnreachable) || errors.Is(err, cluster.ErrOutcomeUnknown) {
				timer.Reset(min(every, retryAfter))
			}
		}
	}
}
