// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements look-up tables.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/each"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Table is reference data for [Lookup]. Each worker process holds one copy of it in memory. It is not part of checkpoints.
type Table[K comparable, V any] struct {
	load    func(ctx context.Context) (map[K]V, error)
	refresh time.Duration
	// loading is held during a load.
	loading sync.Mutex
	current atomic.Pointer[tableVersion[K, V]]
}

type tableVersion[K comparable, V any] struct {
	entries *tableIndex[K, V]
	// due is the processing time at which the entries are loaded again.
	due time.Time
}

// TableOf returns a table with a copy of the entries.
func TableOf[K comparable, V any](entries map[K]V) *Table[K, V] {
	entries = maps.Clone(entries)
	return LoadTable(func(context.Context) (map[K]V, error) { return entries, nil }, 0)
}

// LoadTable returns a table that each worker loads before it processes its first record. If refresh is positive, the table is loaded again
// in the background when a record finds it older than that; if this fails, the error is logged and the old entries stay. load must not
// change a map that it has returned.
func LoadTable[K comparable, V any](load func(ctx context.Context) (map[K]V, error), refresh time.Duration) *Table[K, V] {
	return &Table[K, V]{load: load, refresh: refresh}
}

// Lookup returns the results of join for the records of s. join receives the record, and the entry that the table has for the record's key.
// If there is none, entry is zero and found is false.
func Lookup[T any, K comparable, V, U any](
	s Stream[T], table *Table[K, V], key func(T) K, join func(value T, entry V, found bool) U,
) Stream[U] {
	n := addStateless(s, "Lookup")
	n.require(key != nil && join != nil, "function")
	switch {
	case table == nil || table.load == nil:
		n.failf("its table is nil or has no function to load it")
	case table.refresh < 0:
		n.failf("the refresh interval of its table, %v, is negative", table.refresh)
	case table.refresh > 0:
		n.refuseReplicas("each replica would refresh the table at a different moment")
	}
	return transform(n, s, func(t *task) func([]T, []U) error {
		user := &tableUser[K, V]{table: table, task: t, name: n.name}
		t.helpers = append(t.helpers, user)
		l := &looker[T, K, V, U]{key: key, join: join}
		return func(values []T, results []U) (err error) {
			var at int
			defer blame(n.name, values, &at, &err)
			l.lookUp(user.entries(), values, results, &at)
			return nil
		}
	})
}

// looker has one task's buffers for look-ups.
type looker[T any, K comparable, V, U any] struct {
	key     func(T) K
	join    func(T, V, bool) U
	keys    []K
	hashes  []uint64
	entries []V
	found   []bool
}

// lookUp has a loop for each step, so that the processor can overlap the look-ups. If a function panics, *at is the record's index.
func (l *looker[T, K, V, U]) lookUp(table *tableIndex[K, V], values []T, results []U, at *int) {
	n := len(values)
	keys, entries, found := slices.Grow(l.keys[:0], n)[:n], slices.Grow(l.entries[:0], n)[:n], slices.Grow(l.found[:0], n)[:n]
	l.keys, l.hashes, l.entries, l.found = keys, slices.Grow(l.hashes[:0], n), entries, found
	each.Apply(l.key, values, keys, at)
	table.find(keys, l.hashes, entries, found, at)
	// The records are copied one call ahead, as in each.Apply.
	i, even, join := 0, values[0], l.join
	for ; i+2 < n; i += 2 {
		odd := values[i+1]
		*at = i
		results[i] = join(even, entries[i], found[i])
		even = values[i+2]
		*at = i + 1
		results[i+1] = join(odd, entries[i+1], found[i+1])
	}
	for ; i < n; i++ {
		*at = i
		results[i] = join(values[i], entries[i], found[i])
	}
}

// tableUser is one task's access to a table.
type tableUser[K comparable, V any] struct {
	table      *Table[K, V]
	task       *task
	name       string
	background background
}

func (u *tableUser[K, V]) open(ctx context.Context) error {
	u.background.open(ctx)
	if u.table.current.Load() != nil {
		return nil
	}
	u.table.loading.Lock()
	defer u.table.loading.Unlock()
	if u.table.current.Load() != nil {
		return nil
	}
	return u.load(ctx, u.task.Now())
}

func (u *tableUser[K, V]) load(ctx context.Context, now time.Time) (err error) {
	defer guard(u.name, &err)
	entries, err := u.table.load(ctx)
	if err != nil {
		return fmt.Errorf("operator %q: load the table: %w", u.name, err)
	}
	u.table.current.Store(&tableVersion[K, V]{newTableIndex(entries), now.Add(u.table.refresh)})
	return nil
}

// entries returns the current entries, and starts a refresh if one is due.
func (u *tableUser[K, V]) entries() *tableIndex[K, V] {
	table := u.table
	version := table.current.Load()
	if table.refresh == 0 {
		return version.entries
	}
	if now := u.task.Now(); !now.Before(version.due) && table.loading.TryLock() {
		log := u.task.Log()
		u.background.start(func(ctx context.Context) {
			defer table.loading.Unlock()
			if table.current.Load() != version {
				return
			}
			if err := u.load(ctx, now); err != nil && !errors.Is(ctx.Err(), context.Canceled) {
				log.Warn("keeping the old entries of a look-up table", zap.Error(err))
				table.current.Store(&tableVersion[K, V]{version.entries, now.Add(table.refresh)})
			}
		})
	}
	return version.entries
}

func (u *tableUser[K, V]) release(bool) error { return nil }

func (*tableUser[K, V]) restrain(finished progress.Ranges) progress.Ranges { return finished }

func (u *tableUser[K, V]) close() { u.background.close() }
