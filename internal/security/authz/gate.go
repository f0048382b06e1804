// SPDX-License-Identifier: Apache-2.0

// This file builds a daemon's Gate from its conf, and has the decisions that handlers ask for.

package authz

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/thrift/storm"
)

// Options describe a daemon to its Gate.
type Options struct {
	// Key names the daemon's authorizer: nimbus.authorizer, supervisor.authorizer or drpc.authorizer.
	Key string
	// Authenticates is true if one of the daemon's ports authenticates callers, and Anonymous if its main port serves callers without a login.
	Authenticates, Anonymous bool
	// ConfDir is the directory of storm.yaml, or "".
	ConfDir string
	// ActsAsOwner reports whether the workers of a topology have its owner's rights now. If it is nil, all workers have.
	ActsAsOwner func(topologyID string) bool
	// Plugins, Audit and Log may be nil.
	Plugins Plugins
	Audit   *audit.Log
	Log     *zap.Logger
}

// Gate identifies the callers of a daemon, and decides and records what they may do. It is safe for concurrent use.
type Gate struct {
	authorizer Authorizer // nil allows everything
	// impersonation is nil if the daemon has no such authorizer, and impersonates is false if it refuses all impersonation.
	impersonation Authorizer
	impersonates  bool
	// secured is false if anybody can do everything without a login, so that the name of a caller gives and takes no rights.
	secured bool
	mapper  Mapper
	roles   *roles
	audit   *audit.Log
	log     *zap.Logger

	actsAsOwner func(topologyID string) bool // may be nil
}

// Enforced returns the class of the authorizer under a key. It returns "" for NoopAuthorizer, and for a key in gust.unenforced.keys.
func Enforced(conf config.Conf, key string) string {
	class := conf.Class(key)
	if class == AuthorizerPackage+"NoopAuthorizer" || config.Unenforced(conf, key) {
		return ""
	}
	return class
}

// New returns the Gate of a daemon, or nil if the daemon has nothing to decide or record.
func New(conf config.Conf, o Options) (*Gate, error) {
	class := Enforced(conf, o.Key)
	if class == "" && !o.Authenticates && o.Audit == nil {
		return nil, nil //nolint:nilnil // a nil Gate works
	}
	g := &Gate{secured: class != "" || !o.Anonymous, impersonates: o.Key == config.NimbusAuthorizer, audit: o.Audit, actsAsOwner: o.ActsAsOwner}
	g.log = cmp.Or(o.Log, zap.NewNop()).WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(core, 10*time.Second, 1, 0) // Callers decide how often an authorizer fails.
	}))
	mapper, err := NewMapper(conf, o.Plugins)
	if err == nil {
		g.mapper = mapper
	}
	if !g.secured {
		return g, nil // The mapper, if there is one, only serves the audit log.
	}
	groups, err2 := NewGroups(conf, o.Plugins)
	if err := errors.Join(err, err2); err != nil {
		return nil, err
	}
	g.roles = newRoles(conf, groups)
	env := Environment{Groups: groups, ConfDir: o.ConfDir, Plugins: o.Plugins}
	if g.authorizer, err = NewAuthorizer(conf, o.Key, class, env); err == nil && !o.Authenticates && needsLogin(class) {
		err = fmt.Errorf("conf key %s: %s would refuse every call, because no Thrift port authenticates its callers; set %s", o.Key, class,
			config.StormThriftTransport)
	}
	if err != nil {
		return nil, fmt.Errorf("%w. To start without it, add %s to the list %s", err, o.Key, config.GustUnenforcedKeys)
	}
	if !g.impersonates {
		return g, nil
	}
	const key = config.NimbusImpersonationAuthorizer
	if g.impersonation, err = NewAuthorizer(conf, key, Enforced(conf, key), env); err != nil {
		return nil, err
	}
	if class != "" && !conf.Has(key) {
		g.log.Warn("as in Storm, every user who logs in by SASL may act as any other user, because " + key + " is not set")
	}
	return g, nil
}

func needsLogin(class string) bool {
	return slices.Contains([]string{
		AuthorizerPackage + "SimpleACLAuthorizer", AuthorizerPackage + "SupervisorSimpleACLAuthorizer", AuthorizerPackage + "SimpleWhitelistAuthorizer",
	}, class)
}

// Authorizes reports whether the daemon has an authorizer.
func (g *Gate) Authorizes() bool { return g != nil && g.authorizer != nil }

// Secured reports whether the daemon has an authorizer, or requires a login on its main port.
func (g *Gate) Secured() bool { return g != nil && g.secured }

// User returns the user who owns what a call creates. That is "" unless the daemon is secured, because the daemons and users that
// connect without a login could not reach it otherwise.
func (g *Gate) User(ctx context.Context) string {
	if !g.Secured() {
		return ""
	}
	return CallerOf(ctx).User
}

// Groups returns the daemon's group mapping, or nil unless it is secured.
func (g *Gate) Groups() Groups {
	if !g.Secured() {
		return nil
	}
	return g.roles.groups
}

// IsAdmin reports whether nimbus.admins or nimbus.admins.groups has the caller.
func (g *Gate) IsAdmin(ctx context.Context) bool {
	return g.Secured() && g.roles.isAdmin(ctx, CallerOf(ctx))
}

// IsSupervisor reports whether nimbus.supervisor.users has the caller.
func (g *Gate) IsSupervisor(ctx context.Context) bool {
	return g.Secured() && CallerOf(ctx).among(g.roles.supervisors)
}

// Allows asks the authorizer about the caller of a request. It records nothing, so it suits filtering a list.
func (g *Gate) Allows(ctx context.Context, operation string, topologyConf config.Conf) bool {
	return !g.Authorizes() || g.permits(ctx, g.authorizer, CallerOf(ctx), operation, topologyConf)
}

// permits logs the error of an authorizer, which may name files and therefore does not go to the caller.
func (g *Gate) permits(ctx context.Context, a Authorizer, c Caller, operation string, conf config.Conf) bool {
	ok, err := a.Permit(ctx, c, operation, conf)
	if err != nil {
		g.log.Error("request refused, because the authorizer gave no answer", zap.String("operation", operation), zap.Error(err))
	}
	return ok && err == nil
}

// Record adds a handler's own decision about a subject to the audit log, and returns err. Any error but an AuthorizationException is
// no decision. An approval is recorded only if the call's rule has left the decision to the handler.
func (g *Gate) Record(ctx context.Context, subject string, err error) error {
	if g == nil {
		return err
	}
	c := callOf(ctx)
	if _, refused := errors.AsType[*storm.AuthorizationException](err); refused || err == nil && c.rule.Operation == "" {
		g.record(c, subject, err)
	}
	return err
}

func (g *Gate) record(c call, subject string, err error) {
	e := audit.Entry{
		User: c.caller.User, Principal: c.caller.Principal, RealUser: c.caller.RealUser, Host: c.caller.Host,
		Operation: cmp.Or(c.rule.Name, c.rule.Operation), Subject: subject, Allowed: err == nil, Routine: !c.rule.Changes,
	}
	if refusal, ok := errors.AsType[*storm.AuthorizationException](err); ok {
		e.Reason = refusal.Msg
	}
	g.audit.Record(e)
}
