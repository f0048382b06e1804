// SPDX-License-Identifier: Apache-2.0

// This file sends all requests, retries them after a lost connection, and classifies their errors.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/go-zookeeper/zk"
)

// ErrUnreachable means that no server answered a request, in spite of all retries.
var ErrUnreachable = errors.New("ZooKeeper cannot be reached")

// ErrOutcomeUnknown means that a write was sent and its answer was lost, so that it may or may not have been applied. An error that is
// ErrOutcomeUnknown is also [ErrUnreachable] or, on a fenced State, [ErrFenced].
var ErrOutcomeUnknown = errors.New("the write may or may not have been applied")

// Retry says how a request is repeated after a lost connection (storm.zookeeper.retry.*).
type Retry struct {
	// Times is the number of attempts after the first.
	Times int
	// Interval is the shortest pause before an attempt, and Ceiling the longest. A new connection ends the pause.
	Interval, Ceiling time.Duration
}

// defaultRetry has Storm's defaults.
func defaultRetry() Retry { return Retry{Times: 5, Interval: time.Second, Ceiling: 30 * time.Second} }

// pause returns the pause after the attempt of this number, counted from 0. As in Storm, the interval grows by a number of milliseconds
// that doubles each time, and by a random part of the same size.
func (r Retry) pause(attempt int) time.Duration {
	growth := time.Millisecond << min(attempt, 20)
	return min(r.Interval+growth+rand.N(growth), r.Ceiling)
}

// requestError marks an error as that of a request, as opposed to one that was found in the data that a request returned.
type requestError struct{ error }

func (e requestError) Unwrap() error { return e.error }

// Damaged reports whether an error of a read lies in what is stored, so that another attempt would fail in the same way: the node cannot
// be decoded, or its access list excludes this client. It is false for all other errors of the connection, the server and the context.
func Damaged(err error) bool {
	if _, request := errors.AsType[requestError](err); request {
		return errors.Is(err, zk.ErrNoAuth)
	}
	return err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded)
}

// call sends a read, and sends it again after a lost connection. After an error do may still be running, so the caller must not touch
// what it writes.
func (s *State) call(ctx context.Context, do func() error) error {
	if _, err := s.repeat(ctx, 0, do); err != nil {
		return requestError{err}
	}
	return nil
}

// change is like call for a write. do must be safe to repeat even if its first attempt was applied. A write is not retried in another
// session, because its caller may have lost leadership with the old one. If its outcome stays unknown, the epoch ends.
func (s *State) change(ctx context.Context, do func() error) error {
	sent, err := s.repeat(ctx, s.session.id.Load(), do)
	if err == nil {
		return nil
	}
	if sent && abandoned(err) {
		err = s.outcomeUnknown(err)
	}
	return requestError{err}
}

// abandoned reports whether an error leaves open what became of the earlier attempts at a write.
func abandoned(err error) bool { return errors.Is(err, ErrUnreachable) || errors.Is(err, ErrFenced) }

// outcomeUnknown ends the epoch, and adds ErrOutcomeUnknown to an error.
func (s *State) outcomeUnknown(err error) error {
	s.session.endEpoch()
	return fmt.Errorf("%w; %w", err, ErrOutcomeUnknown)
}

// repeat follows Curator's retry loop: it waits once for a connection, up to the connection timeout, and makes the configured number of
// further attempts. It gives up when the session is no longer the given one, unless that is 0. sent reports that an attempt went unanswered.
func (s *State) repeat(ctx context.Context, session uint64, do func() error) (sent bool, err error) {
	waited := false
	for attempt := 0; ; attempt++ {
		up, next := s.session.connection()
		if !up && !waited {
			waited = true
			if err := s.await(ctx, next, s.connectTimeout); err != nil {
				return sent, s.unreachable(err)
			}
			up, next = s.session.connection()
		}
		if session != 0 && s.session.id.Load() != session {
			return sent, s.unreachable(zk.ErrSessionExpired)
		}
		if up {
			err := s.attempt(ctx, do)
			switch {
			case connectionLost(err):
				sent = true
			case sent && err != nil && errors.Is(err, ctx.Err()):
				return true, s.unreachable(err)
			default:
				return sent, err
			}
		}
		if attempt >= s.retry.Times {
			return sent, s.unreachable(fmt.Errorf("gave up after %d retries (storm.zookeeper.retry.times)", attempt))
		}
		if err := s.await(ctx, next, s.retry.pause(attempt)); err != nil {
			return sent, s.unreachable(err)
		}
	}
}

// unreachable returns the error for a request that is abandoned for the given cause.
func (s *State) unreachable(cause error) error { return s.dial.unreachable(cause) }

func (d *dialer) unreachable(cause error) error {
	if fault := d.fault(); fault != nil {
		return fmt.Errorf("%w: %w; last attempt to connect: %w", ErrUnreachable, cause, fault)
	}
	return fmt.Errorf("%w: %w", ErrUnreachable, cause)
}

// await waits for a new connection, but no longer than the limit.
func (s *State) await(ctx context.Context, connected <-chan struct{}, limit time.Duration) error {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-connected:
		return nil
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-s.done:
		return ErrClosed
	}
}

// attempt runs a blocking call of the client library so that the caller's context can end the wait. The library fails its calls when
// the connection breaks, so the goroutine ends then at the latest.
func (s *State) attempt(ctx context.Context, do func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	result := make(chan error, 1)
	go func() { result <- do() }()
	select {
	case err := <-result:
		return named(err)
	case <-ctx.Done():
		return ctx.Err()
	case <-s.done:
		return ErrClosed
	}
}

// connectionLost reports whether an error of the client library means that the request got no answer.
func connectionLost(err error) bool {
	if err == nil {
		return false
	}
	return errors.Is(err, zk.ErrConnectionClosed) || errors.Is(err, zk.ErrNoServer) || errors.Is(err, zk.ErrClosing) ||
		errors.Is(err, zk.ErrSessionExpired) || errors.Is(err, zk.ErrSessionMoved)
}

// named translates the error codes that the client library has no name for. Code -4 is ZooKeeper's ConnectionLoss, and gust's own server
// refuses changes with code -7 while its disk is full. It also says what to do about a missing login.
func named(err error) error {
	if err == nil {
		return nil
	}
	switch err.Error() {
	case "unknown error: -4":
		return zk.ErrConnectionClosed
	case "unknown error: -7":
		return fmt.Errorf("the cluster state accepts no changes: %w", syscall.ENOSPC)
	case "unknown error: -124":
		return fmt.Errorf("%w: the server requires a login; %s", ErrAuthentication, loginAdvice)
	case zk.ErrNoAuth.Error():
		return fmt.Errorf("%w: the znode's ACL does not admit this client; %s", err, loginAdvice)
	default:
		return err
	}
}

const loginAdvice = "the daemons' login is storm.zookeeper.auth.payload, or the JAAS file in nimbus.childopts"
