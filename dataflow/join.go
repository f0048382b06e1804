// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the joins of two keyed streams.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Join calls join for each pair of a left and a right record that have the same key and are in the same tumbling or sliding window, when
// that window is complete. A record without a partner has no result; see [LeftJoin]. The event time of a result is the
// window's last millisecond. [Identify] gives the results an identity.
//
// Both inputs need event time. Their records are stored until their last window has fired, under the rules that [Aggregate] describes.
func Join[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, w Windows, join func(window Window, left L, right R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	l, r, plan := keyed.WindowJoin(b.stage, left.key, right.key, b.joinShape(w), func(window progress.Range, l L, r R) O {
		return join(windowOf(window), l, r)
	})
	return finishJoin(b, left, right, l, r, plan)
}

// IntervalJoin calls join for each pair of a left and a right record that have the same key, and where the right one's event time is from
// lower to upper after the left one's. Both bounds are included, and may be negative. A result is emitted as soon as both records have
// arrived, and has the later of their times.
//
// Both inputs need event time. Their records are stored until no partner can arrive, under the rules that [Aggregate] describes.
func IntervalJoin[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, lower, upper time.Duration, join func(left L, right R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	from, to := b.bounds(lower, upper)
	l, r, plan := keyed.IntervalJoin(b.stage, left.key, right.key, from, to, join)
	return finishJoin(b, left, right, l, r, plan)
}

func (b *keyedBuilder[K]) joinShape(w Windows) keyed.Shape {
	if w.sessions {
		b.checks.failf("a join needs tumbling or sliding windows; to join records that are close in time, use IntervalJoin")
		w = Tumbling(time.Second)
	}
	return b.shape(w)
}

func (b *keyedBuilder[K]) bounds(lower, upper time.Duration) (from, to int64) {
	if lower > upper {
		b.checks.failf("its lower bound, %v, is greater than its upper bound, %v", lower, upper)
	}
	return b.millis("lower bound", lower), b.millis("upper bound", upper)
}

func finishJoin[K comparable, L, R, O any](
	b *keyedBuilder[K], left KeyedStream[K, L], right KeyedStream[K, R], l keyed.Input[L], r keyed.Input[R], plan keyed.Plan[O],
) Stream[O] {
	readKeyed(b, left, l)
	readKeyed(b, right, r)
	return finishPlan(b, plan)
}
