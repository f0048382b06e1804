// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the joins of two keyed streams.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Join calls join for each pair of a left and a right record that have the same key and are in the same tumbling or sliding window, when
// that window is complete. A record without a partner has no result. The event time of a result is the window's last millisecond.
// [Identify] gives the results an identity.
//
// Both inputs need event time. Their records are stored until their last window has fired, under the rules that [Aggregate] describes.
func Join[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, w Windows, join func(window Window, left L, right R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	if w.sessions {
		b.checks.failf("a join needs tumbling or sliding windows; to join records that are close in time, use IntervalJoin")
		w = Tumbling(time.Second)
	}
	l, r, plan := keyed.WindowJoin(b.stage, left.key, right.key, b.shape(w), func(window progress.Range, l L, r R) O {
		return join(windowOf(window), l, r)
	})
	readKeyed(b, left, l)
	readKeyed(b, right, r)
	return finishPlan(b, plan)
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
	if lower > upper {
		b.checks.failf("its lower bound, %v, is greater than its upper bound, %v", lower, upper)
	}
	l, r, plan := keyed.IntervalJoin(b.stage, left.key, right.key, b.millis("lower bound", lower), b.millis("upper bound", upper), join)
	readKeyed(b, left, l)
	readKeyed(b, right, r)
	return finishPlan(b, plan)
}
