// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the options of sources and sinks.

import (
	"math"
	"time"
)

// Option configures a source in [From] or a sink in [To]. Only [Tasks] and [InSite] apply to sinks.
type Option struct {
	name  string
	apply func(n *node, o *options)
}

// options is what the options of one operator have set.
type options struct {
	tasks int
	// timeOf is a func(T) time.Time, or nil if the source gives the times.
	timeOf any
	// bounded says that EventTime or OutOfOrderness was given.
	bounded                bool
	bound, idleAfter, jump time.Duration
	lateByWindow           bool
	clockLag               time.Duration
	acceptsDoubtful        bool
}

// Unordered is the bound of a source whose records may come in any order. Its event time advances only by [Output.Mark], and when its
// splits end.
const Unordered time.Duration = math.MaxInt64

// maxTasks limits the number of tasks of one operator.
const maxTasks = 4096

// Tasks sets the number of tasks of a source or a sink. A new number needs an update or a rescale of the state, and is refused for a
// source that is at least once.
func Tasks(count int) Option {
	return Option{"Tasks", func(n *node, o *options) {
		if count < 1 {
			n.failf("Tasks is %d, but must be at least 1", count)
			return
		}
		o.tasks = count
	}}
}

func (n *node) setTasks(count int) {
	if count < 1 || count > maxTasks {
		n.failf("it has %d tasks, but must have from 1 to %d", count, maxTasks)
	}
	n.stage.tasks = count
}

// EventTime gives a source event time. timeOf returns the time of a record, of which whole milliseconds count. A record may be up to bound
// older than the newest one before it in its split. An older record is late unless its windows are still open: see [Late] and [LateByWindow].
// A decoded record whose time is the zero time, as when JSON lacks the field, is a bad record: see [Rejected].
func EventTime[T any](timeOf func(T) time.Time, bound time.Duration) Option {
	return Option{"EventTime", func(n *node, o *options) {
		n.require(timeOf != nil, "function for event time")
		o.timeOf = timeOf
		OutOfOrderness(bound).apply(n, o)
	}}
}

// OutOfOrderness is like [EventTime], but uses the times that the source itself gives to its records.
func OutOfOrderness(bound time.Duration) Option {
	return Option{"OutOfOrderness", func(n *node, o *options) {
		if bound < 0 {
			n.failf("its bound for out-of-order records, %v, is negative", bound)
		}
		if o.bounded {
			n.failf("it has more than one of the options EventTime and OutOfOrderness")
		}
		o.bounded, o.bound = true, bound
	}}
}

// LateByWindow lets a record beyond the bound enter tumbling and sliding windows that its split has not finished, although the job reads
// [Late]. A job without that side output always follows this rule.
func LateByWindow() Option {
	return Option{"LateByWindow", func(_ *node, o *options) { o.lateByWindow = true }}
}

// IdleAfter lets event time advance without a split that has had no records for d. When the split has records again, those in the period
// that was finished meanwhile are late. By default a silent split holds event time back.
//
// An idle split follows the other splits of its source. When the whole source has had no records for d, it follows the sources whose
// records meet its own in a keyed operator.
func IdleAfter(d time.Duration) Option {
	return Option{"IdleAfter", func(n *node, o *options) {
		if d <= 0 {
			n.failf("IdleAfter is %v, but must be positive", d)
		}
		n.refuseReplicas("with IdleAfter, the clock decides which records are late")
		o.idleAfter = d
	}}
}

// MaxJump sets how far one record may advance its split's event time, so that a wrong timestamp does not close every window. The default
// is one hour, or the bound for out-of-order records if that is longer. A record that is further ahead is counted and processed, but event
// time follows only when 16 records in a row are that far ahead. Raise the limit for data that regularly has longer gaps.
//
// Unless the dataflow has two replicas, the clock is consulted too: the limit grows by the time for which the split was silent, two
// records in a row are enough once the split has nothing more to read, and event time never jumps to more than d after the present.
func MaxJump(d time.Duration) Option {
	return Option{"MaxJump", func(n *node, o *options) {
		if d < time.Millisecond {
			n.failf("MaxJump is %v, but must be at least 1ms", d)
		}
		o.jump = d
	}}
}

// applyOptions returns what the given options set.
func applyOptions(n *node, given []Option) *options {
	var o options
	for _, option := range given {
		if option.apply != nil {
			option.apply(n, &o)
		}
	}
	return &o
}
