// SPDX-License-Identifier: Apache-2.0

package client

// This file opens a session, and resumes it after the server was unavailable.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

const (
	firstPause = 5 * time.Millisecond
	maxPause   = 200 * time.Millisecond
	// warnAfter is how long the server may be unavailable before a warning is logged.
	warnAfter = 100 * time.Millisecond
)

// errSessionLost ends a strict session.
var errSessionLost = errors.New("the state server no longer knows this session, so it has lost or replaced the state")

// session is one opening of a state. It outlives connections and restarts of the server.
type session struct {
	cfg        Config
	definition stateapi.Definition
	life       context.Context //nolint:containedctx // ends the requests, which have no context of their own
	// strict refuses to continue if the server has forgotten the session, because it may then have lost data too.
	strict bool
	// lost is the error of all requests after that.
	lost error

	clock  *stateClock // nil without a time to live
	id     uint64
	conn   *conn  // nil while not connected
	table  *table // nil if reads go through the server
	opened wire.Opened

	background *sentWrite // nil unless a goroutine may be using conn

	patience patience
	steps    uint64 // of the last notice that showed progress
}

func newSession(cfg Config, d stateapi.Definition) *session {
	return &session{cfg: cfg, definition: d, life: context.Background()}
}

func (s *session) String() string {
	d := &s.definition
	return fmt.Sprintf("state of task %d of %s in topology %s of %s", d.Task, d.Component, d.Topology, d.Owner)
}

// open opens the state for the first time.
func (s *session) open(ctx context.Context) error {
	err := s.do(ctx, func(*conn) error { return nil })
	if err != nil || s.table == nil {
		return err
	}
	return s.waitApplied(ctx)
}

// waitApplied waits until the table has everything that was committed before the state was opened.
func (s *session) waitApplied(ctx context.Context) error {
	commit, deadline := s.opened.Commit, time.Now().Add(s.cfg.Wait)
	for s.table != nil {
		if s.table.Retired() {
			if err := s.reopen(); err != nil {
				return err
			}
			continue
		}
		if s.table.Applied() >= commit {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s: commit %d is not in the table after %v: %w", s, commit, s.cfg.Wait, ErrUnreachable)
		}
		if err := clock.Wait(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// reopen resumes the session and maps the table again, after the old one was retired.
func (s *session) reopen() error {
	s.awaitBackground()
	s.drop()
	return s.do(s.life, func(*conn) error { return nil })
}

// do runs a request, reconnecting and retrying while the server is unavailable. A request whose answer was lost
// is executed twice. That is safe because a session has one request in progress at a time, puts and deletes are
// absolute, and the server accepts a repeated commit.
func (s *session) do(ctx context.Context, ask func(*conn) error) error {
	s.awaitBackground()
	start := time.Now()
	warned := false
	s.patience = patience{deadline: start.Add(s.cfg.Wait), logged: start}
	for try := 0; ; try++ {
		err := s.attempt(ctx, ask)
		if err == nil {
			if warned {
				s.cfg.Log.Warn("the wait for the state server is over", zap.Stringer("state", s), zap.Duration("after", time.Since(start)))
			}
			return nil
		}
		if !isUnavailable(err) {
			return fmt.Errorf("%s: %w", s, err)
		}
		s.drop()
		if ctx.Err() != nil {
			return fmt.Errorf("%s: %w", s, ctx.Err())
		}
		if errors.Is(err, stateapi.ErrNotReady) {
			s.patience.heard = time.Now()
			s.patience.refusal = err
		}
		left := time.Until(s.patience.deadline)
		if left <= 0 {
			return s.expired(err)
		}
		if !warned && time.Since(start) > warnAfter {
			s.cfg.Log.Warn("waiting for the state server", zap.Stringer("state", s), zap.String("socket", s.cfg.Socket), zap.Error(err))
			warned = true
		}
		if err := clock.Wait(ctx, min(backoff.Delay(firstPause, maxPause, try), left)); err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
	}
}

func (s *session) attempt(ctx context.Context, ask func(*conn) error) error {
	if err := cmp.Or(s.lost, ctx.Err()); err != nil {
		return err
	}
	if s.conn == nil {
		if err := s.connect(ctx); err != nil {
			return err
		}
	}
	defer s.conn.interruptOn(ctx)()
	if err := s.conn.limit(s.patience.deadline); err != nil {
		return err
	}
	return ask(s.conn)
}

// connect opens or resumes the session on a new connection, and maps the arena. If the arena cannot be mapped,
// the session falls back to reading through the server.
func (s *session) connect(ctx context.Context) error {
	c, err := dial(ctx, s.cfg.Socket, s.patience.deadline, s.noticed)
	if err != nil {
		return err
	}
	stop := c.interruptOn(ctx)
	o, err := c.open(&s.definition, s.id, s.clock)
	stop()
	if err == nil && s.strict && s.id != 0 && o.Session != s.id {
		s.lost = errSessionLost
		err = s.lost
	}
	if err != nil {
		return errors.Join(err, c.close())
	}
	if s.strict {
		o.Batch = nil // a BatchState never reads it
	}
	s.drop()
	s.conn, s.id, s.opened = c, o.Session, o
	if s.cfg.Remote || o.ArenaPath == "" { // A state that is being loaded has no table yet.
		return nil
	}
	s.table, err = mapTable(&o)
	if err != nil {
		if isUnavailable(err) {
			return err // the server is restarting
		}
		s.cfg.Log.Warn("reads go through the state server", zap.Stringer("state", s), zap.Error(err))
		s.table, s.cfg.Remote = nil, true
	}
	return nil
}

// drop discards the connection and the mapping.
func (s *session) drop() {
	if s.table != nil {
		s.table.close()
		s.table = nil
	}
	if s.conn != nil {
		_ = s.conn.close() // the connection is being abandoned anyway
		s.conn = nil
	}
}

func (s *session) close() error {
	var err error
	if s.conn != nil {
		err = s.conn.close()
		s.conn = nil
	}
	s.drop()
	return err
}
