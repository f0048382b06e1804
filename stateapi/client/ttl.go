// SPDX-License-Identifier: Apache-2.0

package client

// This file gives a state's entries a time to live. internal/format/statettl describes what is stored.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

// The formats of values that an open can name. A client that names none reads values without deadlines.
const (
	anyValues     = 1
	withDeadlines = 2
)

// Clock tells a state with a time to live what time it is. Tests can supply their own.
type Clock interface {
	// Wall is the time of day, which may jump. It only measures how long a state has not been open.
	Wall() time.Time
	// Elapsed is the time since any fixed moment. It never decreases.
	Elapsed() time.Duration
}

type systemClock struct{ began time.Time }

func (systemClock) Wall() time.Time          { return time.Now() }
func (c systemClock) Elapsed() time.Duration { return time.Since(c.began) }

// stateClock is the clock of a state with a time to live. Its times are in milliseconds.
type stateClock struct {
	clock   Clock
	format  byte
	ttl     int64
	offset  int64 // from the elapsed time to the state's
	durable int64 // a time that the server is known to have recorded
}

func (c *stateClock) now() int64 { return c.clock.Elapsed().Milliseconds() + c.offset }

// appendReading adds the state's time and the time of day to a request.
func (c *stateClock) appendReading(to *conn) {
	to.u64(uint64(c.now()))
	to.u64(uint64(c.clock.Wall().UnixMilli()))
}

// openSession opens a state, after it has given it the configured time to live or removed one that is no longer configured. A state
// that neither has nor needs one takes a single request.
func openSession(ctx context.Context, cfg Config, d stateapi.Definition) (*session, error) {
	s := newSession(cfg, d)
	var refusal error
	if cfg.TTL == 0 {
		// The server refuses a state with a time to live as it does another encoder. In the latter case it also refuses setTTL's session.
		refusal = s.open(ctx)
		if !errors.Is(refusal, stateapi.ErrEncoder) {
			return s, refusal
		}
	}
	var err error
	s.clock, err = setTTL(ctx, cfg, d)
	if refusal != nil && errors.Is(err, errProtocol) { // This server knows no time to live.
		return s, refusal
	}
	if err != nil {
		return s, err
	}
	return s, s.open(ctx)
}

// setTTL has the server apply cfg.TTL, in a session of its own. It returns the state's clock, or nil if there is no time to live.
func setTTL(ctx context.Context, cfg Config, d stateapi.Definition) (_ *stateClock, err error) {
	if cfg.Remote = true; cfg.Clock == nil {
		cfg.Clock = systemClock{time.Now()}
	}
	s, gap := newSession(cfg, d), cmp.Or(cfg.MaxGap, statettl.DefaultMaxGap)
	if min(cfg.TTL, gap) < 0 || max(cfg.TTL, gap) > statettl.MaxSeconds*time.Second || cfg.TTL%time.Second != 0 {
		return nil, fmt.Errorf("%s: the time to live is %v and the longest gap %v, but they must be whole seconds up to ten years", s, cfg.TTL, gap)
	}
	s.life, s.clock = ctx, &stateClock{clock: cfg.Clock, format: anyValues}
	defer func() { err = errors.Join(err, s.close()) }()
	if err := s.open(ctx); errors.Is(err, errProtocol) {
		return nil, fmt.Errorf("the supervisor is too old for %s: %w", statettl.TTLKey, err)
	} else if err != nil {
		return nil, err
	}
	c := &stateClock{clock: cfg.Clock, format: withDeadlines, ttl: cfg.TTL.Milliseconds()}
	for done := false; !done; {
		err := s.request(wire.SetTTL, func(to *conn) {
			to.u32(uint32(cfg.TTL / time.Second))
			to.u32(uint32(gap / time.Second))
			to.u64(uint64(cfg.Clock.Wall().UnixMilli()))
		}, func(a *wire.Fields) {
			done, c.durable = a.Bool(), int64(a.U64())
			if warning := a.String(); warning != "" {
				cfg.Log.Warn(warning, zap.Stringer("state", s))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if cfg.TTL == 0 {
		return nil, nil //nolint:nilnil // such a state has no clock
	}
	c.offset = c.durable - cfg.Clock.Elapsed().Milliseconds()
	return c, nil
}

// unexpired returns a stored value without its deadline, and whether it is still visible. Before it hides an entry, it has the server
// record that the time has come, so that nothing can bring the entry back. Deadlines are whole seconds, so that happens at most once a
// second.
func (s *session) unexpired(stored []byte) ([]byte, bool, error) {
	value, deadline, err := statettl.Split(stored)
	switch c := s.clock; {
	case err != nil:
		return nil, false, fmt.Errorf("%s: %w: %w", s, err, stateapi.ErrCorrupt)
	case deadline <= c.durable:
		return nil, false, nil
	case deadline > c.now():
		return value, true, nil
	default:
		return nil, false, s.request(wire.Advance, c.appendReading, func(a *wire.Fields) { c.durable = max(c.durable, int64(a.U64())) })
	}
}

// getExpiring is Get for a state with a time to live.
func (s *State) getExpiring(dst, key []byte) ([]byte, bool, error) {
	out, found, err := s.get(dst, key)
	if !found || err != nil {
		return dst, false, err
	}
	value, found, err := s.session.unexpired(out[len(dst):])
	return out[:len(dst)+len(value)], found, err
}

// putExpiring is Put for a state with a time to live.
func (s *State) putExpiring(key, value []byte) error {
	if err := s.fits("value", len(value), maxValue-statettl.Size); err != nil {
		return err
	}
	var small [64]byte
	c := s.session.clock
	s.dirty.put(key, statettl.Append(append(small[:0], value...), c.now()+c.ttl))
	return nil
}

// eachExpiring is each for a state with a time to live.
func (s *State) eachExpiring(yield func([]byte, []byte) bool) error {
	var failed error
	err := s.each(func(key, stored []byte) bool {
		value, visible, err := s.session.unexpired(stored)
		failed = err
		return err == nil && (!visible || yield(key, value))
	})
	return cmp.Or(failed, err)
}
