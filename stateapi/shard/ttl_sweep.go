// SPDX-License-Identifier: Apache-2.0

// This file deletes expired entries in the background.

package shard

import (
	"bytes"
	"context"
	"errors"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
)

const (
	// recordEvery is the longest interval between two sweeps, and between two records of the state's clock. Otherwise, sweeps are a
	// tenth of the time to live apart, but at least a second.
	recordEvery = time.Minute
	// sweepKeys and sweepBytes are the sizes from which the deletes that have been collected are committed. They bound how long a sweep
	// delays a client's change.
	sweepKeys  = 4096
	sweepBytes = 1 << 20
)

// sweeper deletes the expired entries of one session's namespace.
type sweeper struct {
	store   *Store
	session uint64
	ttl     time.Duration
	due     int64 // no deadline is expected before this time
	written int64 // the time that the sweeper last recorded
}

// StartSweeping deletes a session's expired entries in the background, until ctx ends or the session is fenced. from is the client's
// present reading. A state that no task uses is not swept, so that it can still reach the end of Config.Retain.
func (s *Store) StartSweeping(ctx context.Context, session uint64, from Reading) {
	s.mu.Lock()
	n := s.sessions[session]
	s.mu.Unlock()
	if n == nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	n.mu.Lock()
	if n.stopSweeping != nil {
		n.stopSweeping()
	}
	n.stopSweeping = cancel
	n.mu.Unlock()
	began := time.Now()
	s.spawn(func(running context.Context) {
		defer cancel()
		defer context.AfterFunc(running, cancel)()
		w := &sweeper{store: s, session: session, written: from.Time}
		for warned := false; ; {
			now := time.Now()
			err := w.sweep(ctx, Reading{Time: from.Time + now.Sub(began).Milliseconds(), Wall: from.Wall + now.UnixMilli() - began.UnixMilli()})
			if errors.Is(err, stateapi.ErrFenced) || ctx.Err() != nil {
				return
			}
			failed := err != nil && !errors.Is(err, stateapi.ErrNotReady)
			if failed && !warned {
				s.log.Warn("could not delete expired entries; retrying", zap.Stringer("state", n), zap.Error(err))
			}
			warned = failed
			if clock.Wait(ctx, min(max(w.ttl/10, time.Second), recordEvery)) != nil {
				return
			}
		}
	})
}

// sweep deletes the entries that have expired at a reading.
//
// It looks for them one segment at a time, without the change lock. The deletes are ordinary commits, which reach the replicas, the
// snapshots and a migration's target as a client's do, and shrink the table in the same way. Each includes the reading.
func (w *sweeper) sweep(ctx context.Context, now Reading) error {
	if now.Time >= w.due {
		if err := w.scan(ctx, now); err != nil {
			return err
		}
	}
	if now.Time-w.written < recordEvery.Milliseconds() {
		return nil
	}
	return w.delete(ctx, now, nil)
}

func (w *sweeper) scan(ctx context.Context, now Reading) error {
	var keys [][]byte
	size, due := 0, int64(0)
	for cursor := uint64(0); ctx.Err() == nil; {
		n, err := w.store.lockForRead(ctx, w.session)
		if err != nil {
			return err
		}
		if cursor == 0 {
			var r statettl.Record
			r, err = n.expiryRecord(w.store)
			w.ttl, due = time.Duration(r.TTL)*time.Second, now.Time+int64(r.TTL)*1000
		}
		var around window
		if err == nil {
			around, err = w.store.window(n, cursor, allCommits)
		}
		if err == nil {
			cursor, err = around.EachIn(cursor, func(key, value []byte) bool {
				switch _, deadline, err := statettl.Split(value); {
				case err != nil:
				case deadline > now.Time:
					due = min(due, deadline)
				case string(key) != statettl.Key:
					keys, size = append(keys, bytes.Clone(key)), size+len(key)
				}
				return true
			})
			err = n.repairIfDamaged(w.store, err)
			cursor = around.clamp(cursor)
			around.close()
		}
		n.mu.Unlock()
		if err == nil && len(keys) > 0 && (cursor == 0 || len(keys) >= sweepKeys || size >= sweepBytes) {
			err = w.delete(ctx, now, keys)
			keys, size = keys[:0], 0
		}
		if err != nil {
			return err
		}
		if cursor == 0 {
			w.due = due
			return nil
		}
	}
	return ctx.Err()
}

// delete records a reading, and deletes those of the keys that have not been put again since the scan.
func (w *sweeper) delete(ctx context.Context, now Reading, keys [][]byte) error {
	err := w.store.edit(ctx, w.session, func(n *namespace, r statettl.Record, e *edit) error {
		v := view{store: w.store, n: n}
		defer v.close()
		for _, key := range keys {
			t, err := v.tableOf(key)
			if err != nil {
				return err
			}
			err = t.View(key, func(value []byte) {
				if _, deadline, err := statettl.Split(value); err == nil && deadline <= now.Time {
					e.batch.Delete(key)
					e.expired++
				}
			})
			if err != nil {
				return err
			}
		}
		return n.advance(r, now, e)
	})
	if err == nil {
		w.written = now.Time
	}
	return err
}
