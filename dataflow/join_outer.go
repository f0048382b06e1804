// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the joins that also have results for records without a partner.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// LeftJoin is like [Join], but also calls join for each left record without a partner, with nil. For a right join, swap the inputs.
func LeftJoin[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, w Windows, join func(window Window, left L, right *R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	l, r, plan := keyed.OuterWindowJoin(b.stage, left.key, right.key, b.joinShape(w), false, func(window progress.Range, l *L, r *R) O {
		return join(windowOf(window), *l, r)
	})
	return finishJoin(b, left, right, l, r, plan)
}

// FullJoin is like [Join], but also calls join for each record of either input that has no partner, with nil for the other.
func FullJoin[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, w Windows, join func(window Window, left *L, right *R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	l, r, plan := keyed.OuterWindowJoin(b.stage, left.key, right.key, b.joinShape(w), true, func(window progress.Range, l *L, r *R) O {
		return join(windowOf(window), l, r)
	})
	return finishJoin(b, left, right, l, r, plan)
}

// LeftIntervalJoin is like [IntervalJoin], but also calls join for each left record without a partner, with nil. It does so when no partner
// can arrive any more. The result has the time of the last possible partner, or that of the record if it is later.
func LeftIntervalJoin[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, lower, upper time.Duration, join func(left L, right *R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	from, to := b.bounds(lower, upper)
	l, r, plan := keyed.OuterIntervalJoin(b.stage, left.key, right.key, from, to, false, func(l *L, r *R) O { return join(*l, r) })
	return finishJoin(b, left, right, l, r, plan)
}

// FullIntervalJoin is like [LeftIntervalJoin], and treats the right records without a partner in the same way.
func FullIntervalJoin[K comparable, L, R, O any](
	left KeyedStream[K, L], right KeyedStream[K, R], name string, lower, upper time.Duration, join func(left *L, right *R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	from, to := b.bounds(lower, upper)
	l, r, plan := keyed.OuterIntervalJoin(b.stage, left.key, right.key, from, to, true, join)
	return finishJoin(b, left, right, l, r, plan)
}

// JoinTable joins each record with a table that the stream changes keeps current. Each change replaces the row of its key from its event time
// on, or removes that row if deletes returns true for it. deletes may be nil. join receives the row that the record's key had at the record's
// event time, or nil. The table is part of the checkpoints.
//
// Both inputs need event time. A record waits until both have finished its time, so give a source that is often silent the option
// [IdleAfter]. A late change is not dropped, but applies only to the records that are still waiting or arrive after it. A deletion is
// remembered for a day of event time, so that a late change from before it does not bring the row back. A [Process] on the way of the
// changes receives the late ones too, unless it has InOrder.
func JoinTable[K comparable, T, R, O any](
	records KeyedStream[K, T], changes KeyedStream[K, R], name string, deletes func(change R) bool, join func(record T, row *R) O,
) Stream[O] {
	b := newKeyedBuilder[K](name)
	b.checks.require(join != nil, "function")
	b.checks.refuseReplicas("the order of arrival decides on late changes of its table, and on changes with the same time")
	b.spec.hasTable = true
	l, r, plan := keyed.TableJoin(b.stage, records.key, changes.key, deletes, join)
	return finishJoin(b, records, changes, l, r, plan)
}
