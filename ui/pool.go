// SPDX-License-Identifier: Apache-2.0

// This file keeps the connections to Nimbus, and passes the user of each request on.

package ui

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	maxCalls = 8
	// connectionAge is how long a connection is used.
	connectionAge = time.Minute
	// leadershipAge is how long a connection is used before its Nimbus is asked again whether it leads. A Nimbus goes on answering
	// when another one has become the leader.
	leadershipAge = time.Second
)

// pool is a thrift.TClient that many may call at once. It makes each call for the user of the request: over SASL on a connection that has
// logged in for that user, and over TLS by naming the user in the call. Nimbus then applies its own rules, and records the user.
type pool struct {
	cfg leader.Config
	// principal returns the caller of a request, or "". It is nil if the UI does not log in to Nimbus.
	principal func(context.Context) string
	calls     chan struct{} // has a mark for each call
	idle      chan connection
}

type connection struct {
	*leader.Nimbus
	user            string // whom its login impersonates, or ""
	made, confirmed time.Time
}

func newPool(cfg leader.Config, principal func(context.Context) string) *pool {
	cfg.RPC.MaxFrame = max(cfg.RPC.MaxFrame, rpc.LargeFrame)
	if cfg.RPC.Login == nil && cfg.RPC.TLS == nil {
		principal = nil
	}
	return &pool{cfg: cfg, principal: principal, calls: make(chan struct{}, maxCalls), idle: make(chan connection, maxCalls)}
}

// user returns the name for which Nimbus is called in a request, or "" if all requests get the same answers.
func (p *pool) user(ctx context.Context) string {
	if p.principal == nil || ctx.Value(asItself{}) != nil {
		return ""
	}
	return p.principal(ctx)
}

// asItself is the key of a context whose calls have the UI's own rights. Their answers must not reach the request's user.
type asItself struct{}

// Call asks on a connection that is there, and again on a new one if that was dead. What changes something must not be sent twice, and
// only to who leads now, so it always gets a new one.
func (p *pool) Call(ctx context.Context, method string, args, result thrift.TStruct) (meta thrift.ResponseMeta, err error) {
	select {
	case p.calls <- struct{}{}:
		defer func() { <-p.calls }()
	case <-ctx.Done():
		return meta, fmt.Errorf("no answer from Nimbus to %d earlier calls: %w", maxCalls, ctx.Err())
	}
	done, user := false, p.user(ctx)
	if _, atLogin := thriftauth.As(p.cfg.RPC, user); user != "" && !atLogin {
		args, user = authz.OnBehalfOf(user, args), ""
	}
	if strings.HasPrefix(method, "get") {
		if c, ok := p.take(user); ok && p.confirm(ctx, &c) {
			done, err = p.call(ctx, c, method, args, result)
		}
	}
	if !done && (err == nil || ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded)) {
		var c connection
		if c, err = p.dial(ctx, user); err == nil {
			done, err = p.call(ctx, c, method, args, result)
		}
	}
	if !done {
		err = fmt.Errorf("no answer from Nimbus: %w", err)
	}
	return meta, err
}

// take returns an idle connection of a user.
func (p *pool) take(user string) (connection, bool) {
	for range len(p.idle) {
		select {
		case c := <-p.idle:
			switch {
			case time.Since(c.made) >= connectionAge:
				_ = c.Close() // it is given up anyway
			case c.user == user:
				return c, true
			default:
				p.keep(c)
			}
		default:
		}
	}
	return connection{}, false
}

// keep makes a connection idle, in place of the one that has been idle longest if there are enough.
func (p *pool) keep(c connection) {
	for {
		select {
		case p.idle <- c:
			return
		default:
			p.closeOne()
		}
	}
}

func (p *pool) closeOne() {
	select {
	case c := <-p.idle:
		_ = c.Close() // it is given up anyway
	default:
	}
}

// confirm reports whether the Nimbus of a connection still leads. If not, it closes that connection and all idle ones.
func (p *pool) confirm(ctx context.Context, c *connection) bool {
	if time.Since(c.confirmed) < leadershipAge {
		return true
	}
	stop := c.CloseWhenReplaced(ctx, p.finder(c.user))
	leads := c.Leads(ctx)
	stop()
	c.confirmed = time.Now()
	if !leads {
		_ = c.Close() // it is given up anyway
		p.drop()
	}
	return leads
}

// call says whether Nimbus has answered, be it with an error.
func (p *pool) call(ctx context.Context, c connection, method string, args, result thrift.TStruct) (answered bool, err error) {
	stop := c.CloseWhenReplaced(ctx, p.finder(c.user))
	_, err = c.Client_().Call(ctx, method, args, result)
	stop()
	if _, refused := errors.AsType[thrift.TApplicationException](err); err != nil && !refused {
		_ = c.Close() // it is broken
		if !errors.Is(err, context.Canceled) {
			p.drop() // the others lead to the same Nimbus
		}
		return false, err
	}
	p.keep(c)
	return true, err
}

// finder returns a function that connects to the leader for a user.
func (p *pool) finder(user string) func(context.Context) (*leader.Nimbus, error) {
	return func(ctx context.Context) (*leader.Nimbus, error) {
		cfg := p.cfg
		if user != "" {
			cfg.RPC, _ = thriftauth.As(cfg.RPC, user) // Call has checked that the transport can
		}
		ctx, cancel := context.WithTimeout(ctx, seedPatience*time.Duration(max(len(cfg.Seeds), 1)))
		defer cancel()
		return leader.Dial(ctx, cfg)
	}
}

func (p *pool) dial(ctx context.Context, user string) (connection, error) {
	nimbus, err := p.finder(user)(ctx)
	if err != nil {
		return connection{}, errors.Join(err, ctx.Err())
	}
	return connection{nimbus, user, time.Now(), time.Now()}, nil
}

// drop closes the connections that are not in use.
func (p *pool) drop() {
	for range len(p.idle) {
		p.closeOne()
	}
}
