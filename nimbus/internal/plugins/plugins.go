// SPDX-License-Identifier: Apache-2.0

// The Runner: its collaborators, its state and its background work.

package plugins

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/thrift/storm"
)

// Deps holds the collaborators of a Runner. They must be set before any method is called.
type Deps struct {
	Events     Events
	Leader     Leader
	Scheduling Scheduling
	Log        *zap.Logger
	Now        func() time.Time
	// Summary returns the answer of getClusterInfo.
	Summary func() *storm.ClusterSummary
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	Schedule()
}

// Runner calls Nimbus's Java plug-ins. It is safe for concurrent use. A method for a kind of plug-in that is not configured does nothing.
type Runner struct {
	Deps
	cfg pluginhost.Config
	// host is nil if no plug-in is configured.
	host   *pluginhost.Host
	faults faults
	// validating counts the submits that wait for the validator or for credentials.
	validating atomic.Int32
	// actions is the notifier's queue, or nil if there is no notifier.
	actions chan action
	racks   rackCache
	// isolatedNodes holds the multitenant scheduler's pools, by user, as of its last round.
	isolatedNodes atomic.Pointer[map[string]float64]
	definitions   definitions
}

// New returns a Runner for the plug-ins that Named has found. It starts nothing.
func New(cfg pluginhost.Config, log *zap.Logger) *Runner {
	r := &Runner{cfg: cfg}
	// Nimbus's own strategy is always allowed, but Storm 3's scheduler takes only the listed ones, which by default are Storm's.
	if allowed, ok := cfg.Conf[config.NimbusSchedulerStrategyClassWhitelist].([]any); ok {
		if own := config.Strategy(cfg.Conf); !slices.Contains(config.KnownClasses(config.TopologySchedulerStrategy), own) {
			cfg.Conf = config.Merge(cfg.Conf, config.Conf{config.NimbusSchedulerStrategyClassWhitelist: append(slices.Clip(allowed), own)})
		}
	}
	if len(cfg.Plugins) > 0 {
		r.host = pluginhost.New(cfg, log.Named("plugins"), r.hostChanged)
	}
	if r.has(notifierService) {
		r.actions = make(chan action, maxQueuedActions)
	}
	if r.has(rackService) {
		r.racks.wanted = make(chan []string, 1)
	}
	return r
}

// Start runs the plug-ins in the group until ctx, which must be the group's, ends. It returns once they are prepared, and reports false
// if they cannot be. The group then has the error.
func (r *Runner) Start(ctx context.Context, group *errgroup.Group) bool {
	if validatorWaived(r.cfg.Conf) {
		r.Log.Warn("the topology validator is not run, because " + config.GustUnenforcedKeys + " lists " + config.NimbusTopologyValidator)
	}
	if r.host == nil {
		return true
	}
	group.Go(func() error {
		err := r.host.Run(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return fmt.Errorf("start the Java plug-ins of %s: %w", keysOf(r.cfg.Plugins), err)
	})
	select {
	case <-r.host.Started():
	case <-ctx.Done():
		return false
	}
	for service, loop := range map[string]func(context.Context) error{
		notifierService: r.deliverActions, metricsService: r.publishMetrics, rackService: r.resolveRacks,
	} {
		if r.has(service) {
			group.Go(func() error { return loop(ctx) })
		}
	}
	return true
}

func (r *Runner) has(service string) bool {
	return slices.ContainsFunc(r.cfg.Plugins, func(p pluginhost.Plugin) bool { return p.Service == service })
}

// call calls a plug-in, and records the outcome.
func (r *Runner) call(ctx context.Context, service, method string, in, out any) error {
	return r.outcome(ctx, service, r.host.Call(ctx, service, method, in, out))
}

// outcome records the result of a call as the state of its service, and returns err. A call that was not sent says nothing about the
// plug-in.
func (r *Runner) outcome(ctx context.Context, service string, err error) error {
	switch {
	case err == nil:
		r.resolve(service)
	case ctx.Err() == nil && !errors.Is(err, pluginhost.ErrUnavailable):
		r.fail(service, err)
	}
	return err
}
