// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines aggregates that have early and late results.

import (
	"strconv"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// Firing says which results a window has besides the one on time. Both durations may change in an upgrade.
type Firing struct {
	// Early, unless it is 0, asks for a result this long after a record has changed a window that is not complete. It is processing time,
	// and so also the least time between two early results of a key's window.
	Early time.Duration
	// Lateness is how long after its end a window still takes records, in event time. Each such record causes another result.
	Lateness time.Duration
}

// Timing says when an [Update] was emitted.
type Timing string

// The timings of updates: before the window was complete, when it became so, and for a record that came after that.
const (
	TimingEarly  Timing = "early"
	TimingOnTime Timing = "on time"
	TimingLate   Timing = "late"
)

// Update is the aggregate of the records that a key's window has had so far. It replaces the updates with a lower Revision.
type Update[K comparable, V any] struct {
	Result[K, V]
	Timing Timing `json:"timing"`
	// Revision counts the updates of the key's window from 1.
	Revision int64 `json:"revision"`
}

// ID identifies the update, as in "views/0-10000/shoes/2". A rollback can give that revision another value. The ID of the embedded Result
// is the same for all updates of a key's window.
func (u Update[K, V]) ID() string { return u.Result.ID() + "/" + strconv.FormatInt(u.Revision, 10) }

// AggregateUpdates is like [Aggregate], but also emits early results and takes late records. It does not accept [Sessions].
//
// A late record reaches it only if no other keyed operator lies between it and the source. The operators behind it regard a time as complete
// only when the lateness has passed too. Records are not combined by their senders, and are added to each of their sliding windows.
func AggregateUpdates[K comparable, T, A, V any](
	s KeyedStream[K, T], name string, w Windows, a Aggregator[T, A, V], f Firing,
) Stream[Update[K, V]] {
	b := newKeyedBuilder[K](name)
	b.checks.require(a.kind != "", "aggregator")
	b.checks.fail(a.err)
	b.checks.refuseReplicas("its early and late results depend on when records arrive")
	if f.Early < 0 || f.Lateness < 0 {
		b.checks.failf("its Firing has a negative duration")
	}
	if w.sessions {
		b.checks.failf("sessions cannot have early or late results")
		w = Tumbling(time.Second)
	}
	if add := a.ordered; add != nil {
		return updates(b, s, w, f, a.kind, keyed.Collect[T](), func(records []keyed.Stamped[T]) V { return a.result(keyed.Replay(records, add)) })
	}
	return updates(b, s, w, f, a.kind, a.fold, a.result)
}

func updates[K comparable, T, A, V any](
	b *keyedBuilder[K], s KeyedStream[K, T], w Windows, f Firing, kind string, fold keyed.Fold[T, A], value func(A) V,
) Stream[Update[K, V]] {
	name, timings := b.spec.name, [...]Timing{keyed.Early: TimingEarly, keyed.OnTime: TimingOnTime, keyed.Late: TimingLate}
	firing := keyed.Firing{Early: b.millis("delay of early results", f.Early), Lateness: b.millis("lateness", f.Lateness)}
	in, plan := keyed.Updates(b.stage, s.key, b.shape(w), firing, kind, fold, func(key K, r keyed.Revision, acc *A) Update[K, V] {
		return Update[K, V]{Result[K, V]{Operator: name, Key: key, Window: windowOf(r.Window), Value: value(*acc)}, timings[r.Timing], r.Number}
	})
	readKeyed(b, s, in)
	return finishPlan(b, plan)
}
