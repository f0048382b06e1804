// SPDX-License-Identifier: Apache-2.0

// The classes of one daemon, and the life of their JVM.

package javaplugin

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/internal/security/authz"
)

// Plugins implements [authz.Plugins]. Its methods for that only list the classes, which Around then loads.
type Plugins struct {
	cfg  pluginhost.Config
	log  *zap.Logger
	now  func() time.Time
	host atomic.Pointer[pluginhost.Host]
}

// New returns Plugins for a daemon's conf, without any class.
func New(conf config.Conf) *Plugins {
	return &Plugins{cfg: pluginhost.Config{Conf: conf}, log: zap.NewNop(), now: time.Now}
}

// Locate names the Storm home and the conf directory, without which no class can be loaded. It returns p.
func (p *Plugins) Locate(s config.Sources) *Plugins {
	p.cfg.Home, p.cfg.StormVersion, p.cfg.ConfDir = s.StormHome, s.StormVersion, s.ConfDir
	return p
}

func (p *Plugins) add(service, key, class string) {
	if !slices.ContainsFunc(p.cfg.Plugins, func(other pluginhost.Plugin) bool { return other.Service == service }) {
		p.cfg.Plugins = append(p.cfg.Plugins, pluginhost.Plugin{Service: service, Key: key, Class: class})
	}
}

// Authorizer returns the authorizer of a conf key.
func (p *Plugins) Authorizer(key, class string) authz.Authorizer {
	a := authorizer{plugins: p, service: "authorizer of " + key}
	p.add(a.service, key, class)
	return a
}

// Mapper returns the mapping from principals to users.
func (p *Plugins) Mapper(class string) authz.Mapper {
	const service = "principal mapping"
	p.add(service, config.StormPrincipalTolocal, class)
	return mapper{newLookup[string](p, service)}
}

// Groups returns the mapping from users to groups.
func (p *Plugins) Groups(class string) authz.Groups {
	const service = "group mapping"
	p.add(service, config.StormGroupMappingService, class)
	return groups{newLookup[[]string](p, service)}
}

// Check reports why the listed classes could not be loaded on this machine. It does not run them.
func (p *Plugins) Check(ctx context.Context) error { return p.cfg.Check(ctx) }

// Around loads the listed classes, and keeps their JVM running while it calls serve. If they cannot be loaded, it returns the reason and
// calls abandon instead, which releases what serve would have. p may be nil.
func (p *Plugins) Around(ctx context.Context, log *zap.Logger, serve func(context.Context) error, abandon func()) error {
	if p == nil || len(p.cfg.Plugins) == 0 {
		return serve(ctx)
	}
	if err := p.Check(ctx); err != nil {
		abandon()
		return err
	}
	p.log = log.Named("access-plugins")
	host := pluginhost.New(p.cfg, p.log, func(error) {}) // The host logs its own failures.
	p.host.Store(host)
	hosting, stop := context.WithCancel(ctx)
	defer stop()
	group, hosting := errgroup.WithContext(hosting)
	group.Go(func() error {
		if err := host.Run(hosting); hosting.Err() == nil {
			return fmt.Errorf("start the Java plug-ins for access control: %w", err)
		}
		return nil
	})
	select {
	case <-host.Started():
	case <-hosting.Done():
		abandon()
		return group.Wait()
	}
	err := serve(ctx)
	stop()
	_ = group.Wait() // Once it has started, the host ends only with its context.
	return err
}

func (p *Plugins) call(ctx context.Context, service string, in, out any) error {
	host := p.host.Load()
	if host == nil {
		return fmt.Errorf("%w: it has not been started", pluginhost.ErrUnavailable)
	}
	return host.Call(ctx, service, "ask", in, out)
}
