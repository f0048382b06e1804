// SPDX-License-Identifier: Apache-2.0

// This file says who may call and serve each function.

package drpc

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
	"github.com/gust-stream/gust/thrift/storm"
)

// Protect applies drpc.authorizer to all three ports, and has their decisions recorded. A server must not be created without this call.
// confDir may be "", and trail may be nil.
func (c *Config) Protect(conf config.Conf, confDir string, trail *audit.Log, log *zap.Logger) (err error) {
	login := c.Calls.Mechanisms != nil || c.Calls.TLS != nil || c.Invocations.Mechanisms != nil || c.Invocations.TLS != nil
	if c.HTTP.Plugins == nil { // The HTTP settings are faulty, and ConfigFrom has said so.
		c.HTTP.Plugins = javaplugin.New(conf)
	}
	c.gate, err = authz.New(conf, authz.Options{
		Key: config.DrpcAuthorizer, Authenticates: login, Anonymous: !login, ConfDir: confDir, Plugins: c.HTTP.Plugins, Audit: trail, Log: log,
	})
	c.gate.Protect(&c.Calls, rules)
	c.gate.Protect(&c.Invocations, rules)
	c.HTTP.Audit = trail
	return err
}

// rules returns the rule of each method of both Thrift ports. The handlers ask the authorizer, because only the broker knows the function
// that a request id belongs to.
func rules() map[string]authz.Rule {
	return map[string]authz.Rule{
		"execute":       {Exception: 2, Delegated: true},
		"fetchRequest":  {Exception: 1, Delegated: true},
		"result":        {Exception: 1, Delegated: true},
		"failRequest":   {Exception: 1, Delegated: true},
		"failRequestV2": {Exception: 1, Delegated: true, Name: "failRequest"},
	}
}

// permit returns an AuthorizationException unless the caller may do an operation on a function.
func permit(ctx context.Context, gate *authz.Gate, operation, function string) error {
	if gate == nil {
		return nil
	}
	var err error
	if !gate.Allows(ctx, operation, config.Conf{authz.FunctionKey: function}) {
		user := cmp.Or(authz.CallerOf(ctx).Principal, "unknown")
		err = &storm.AuthorizationException{Msg: fmt.Sprintf("DRPC request '%s' for '%s' user is not authorized on function %.256q", operation, user, function)}
	}
	return gate.Record(ctx, function, err)
}

// respond passes a topology's answer to the broker, if the caller may serve the request's function. An id that is unknown at the check is
// not passed on, because ids are consecutive and it may belong to a request that arrives next.
func (s service) respond(ctx context.Context, operation, id string, a answer) error {
	if s.gate != nil {
		function, known := s.broker.functionOf(id)
		if !known {
			return nil
		}
		if err := permit(ctx, s.gate, operation, function); err != nil {
			return err
		}
	}
	s.broker.respond(id, a)
	return nil
}

// functionOf returns the function of a request that has not ended.
func (b *broker) functionOf(id string) (name string, known bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r := b.requests[id]; r != nil {
		return r.function.name, true
	}
	return "", false
}

// permitHTTP answers a caller who may not call a function, and reports whether the caller may.
func (s *Server) permitHTTP(w http.ResponseWriter, r *http.Request, function string) bool {
	if s.cfg.gate == nil {
		return true
	}
	who := httpd.CallerOf(r.Context())
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // it is a TCP address
	ctx := authz.WithCaller(r.Context(), authz.Caller{User: who.Name, Principal: who.Principal, Host: host}, authz.Rule{Name: "execute"})
	httpd.Audited(ctx)                                                                                   // The path has the arguments, which do not belong in the audit log.
	if refusal, ok := permit(ctx, s.cfg.gate, "execute", function).(*storm.AuthorizationException); ok { //nolint:errorlint // permit does not wrap it
		httpd.Fail(w, http.StatusForbidden, refusal.Msg)
		return false
	}
	return true
}
