// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines windows, and aggregates over them.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Windows says how event time is divided into windows. Durations must be whole milliseconds, and cannot change in an upgrade.
type Windows struct {
	size, slide, offset time.Duration
	// sessions says that size is the gap.
	sessions bool
	// Calendar windows have a number of days or of months, and no size.
	location     *time.Location
	days, months int
}

// Tumbling returns windows that follow each other without overlap. They start at the multiples of size since the Unix epoch. Each fires as
// soon as its own period is complete, even if an earlier period is not.
func Tumbling(size time.Duration) Windows { return Windows{size: size, slide: size} }

// Sliding returns windows of the given size, of which one starts at each multiple of slide. slide must not be longer than size. A record is
// added to one accumulator, however many windows contain it; it is cheapest if size is a small multiple of slide.
func Sliding(size, slide time.Duration) Windows { return Windows{size: size, slide: slide} }

// Sessions returns a window for each run of a key's records that are at most gap apart. It starts with the first record, and ends gap after
// the last. It fires when all event time up to and including its end is complete.
func Sessions(gap time.Duration) Windows { return Windows{size: gap, sessions: true} }

// Offset returns windows that start d later. For example, Tumbling(time.Hour).Offset(30 * time.Minute) starts one at half past each hour.
// Sessions cannot have an offset.
func (w Windows) Offset(d time.Duration) Windows {
	w.offset += d
	return w
}

// shape checks windows other than sessions.
func (b *keyedBuilder[K]) shape(w Windows) keyed.Shape {
	if w.days != 0 || w.months != 0 {
		return b.calendar(w)
	}
	size := b.positiveMillis("window size", w.size)
	slide := size
	if w.slide != w.size {
		slide = b.positiveMillis("slide", w.slide)
	}
	if slide > size {
		b.checks.failf("its slide, %v, is longer than its window size, %v, so some records would be in no window", w.slide, w.size)
	}
	return keyed.NewShape(size, slide, b.millis("offset", w.offset))
}

// Window is the period from Start up to, but not including, End. Both are in UTC. In a column of dates, a bound of [Days], [Weeks] or
// [Months] gets the date that it has in their time zone.
type Window struct {
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
}

func windowOf(r progress.Range) Window {
	return Window{time.UnixMilli(r.From).UTC(), time.UnixMilli(r.To).UTC()}
}

// Result is the aggregate of one key's records in one window. Its event time is the window's last millisecond.
type Result[K comparable, V any] struct {
	// Operator is the name that was given to Aggregate.
	Operator string `json:"operator"`
	Key      K      `json:"key"`
	Window
	Value V `json:"value"`
}

// ID identifies the result by its operator, window and key, as in "views/0-10000/shoes". It is the same after a rollback and in both
// replicas, so a sink can use it to write each result only once.
func (r Result[K, V]) ID() string {
	return fmt.Sprintf("%s/%d-%d/%s", r.Operator, r.Start.UnixMilli(), r.End.UnixMilli(), keyed.KeyText(r.Key))
}

// Aggregate emits one result for each key and window that has records, when the window is complete. The input needs event time.
//
// The name identifies the operator's state in an upgrade. The keys and the accumulators are stored in checkpoints, so they must not contain
// functions, channels or interfaces, unless their type has its own binary encoding (see [encoding.BinaryMarshaler]). The same holds for the
// records, except with [Count], [Sum], [Min], [Max] and [Mean]. The state may be larger than memory, but that of one key is limited to 64 MiB.
func Aggregate[K comparable, T, A, V any](s KeyedStream[K, T], name string, w Windows, a Aggregator[T, A, V]) Stream[Result[K, V]] {
	b := newKeyedBuilder[K](name)
	b.checks.require(a.kind != "", "aggregator")
	b.checks.fail(a.err)
	b.checks.refuseReplicas(a.orderSensitive)
	if add := a.ordered; add != nil {
		return aggregate(b, s, w, a.kind, keyed.Collect[T](), func(records []keyed.Stamped[T]) V { return a.result(keyed.Replay(records, add)) })
	}
	return aggregate(b, s, w, a.kind, a.fold, a.result)
}

func aggregate[K comparable, T, A, V any](
	b *keyedBuilder[K], s KeyedStream[K, T], w Windows, kind string, fold keyed.Fold[T, A], value func(A) V,
) Stream[Result[K, V]] {
	name := b.spec.name
	result := func(key K, window progress.Range, acc *A) Result[K, V] {
		return Result[K, V]{Operator: name, Key: key, Window: windowOf(window), Value: value(*acc)}
	}
	var in keyed.Input[T]
	var plan keyed.Plan[Result[K, V]]
	var shape keyed.Shape
	if w.sessions {
		if w.offset != 0 {
			b.checks.failf("sessions cannot have an offset")
		}
		in, plan = keyed.Sessions(b.stage, s.key, b.positiveMillis("gap", w.size), kind, fold, result)
	} else {
		shape = b.shape(w)
		in, plan = keyed.Aggregate(b.stage, s.key, shape, kind, fold, result)
	}
	readKeyed(b, s, in)
	if !w.sessions {
		combineBeforeBorder(b, s.key, shape, kind, fold)
	}
	return finishPlan(b, plan)
}
