// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file adds sources and their side outputs to a dataflow.

import (
	"cmp"
	"reflect"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/eventtime"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// sourceSpec is what the tasks of one source share.
type sourceSpec[T any] struct {
	source          Source[T]
	info            SourceInfo
	out             Stream[T]
	timeOf          func(T) time.Time
	rules           eventtime.Rules
	idleAfter       time.Duration
	clockLag        time.Duration
	lateByWindow    bool
	acceptsDoubtful bool
}

// From adds a source to the dataflow, and returns its records. The name identifies the source's positions across builds of the job.
func From[T any](df *Dataflow, name string, source Source[T], options ...Option) Stream[T] {
	n := df.addStage(stageSpec{name: name, kind: graph.Source, guarantee: exactlyOnce})
	spec := &sourceSpec[T]{source: source}
	if n.require(source != nil, "source"); source != nil {
		var err error
		spec.info, err = source.Describe()
		n.fail(err)
	}
	info, o := spec.info, applyOptions(n, options)
	n.setTasks(cmp.Or(o.tasks, info.Tasks, 4))
	n.stage.stateType, n.blocking, n.timed = "source/1 with positions of "+info.Kind, info.Blocking, o.bounded || info.Marks
	spec.setEventTime(n, o)
	spec.acceptsDoubtful = o.acceptsDoubtful
	n.refuseReplicas(info.Nondeterministic)
	n.localOnly, n.connector = info.LocalOnly, source
	if info.AtLeastOnce {
		n.stage.guarantee = atLeastOnce
		n.refuseReplicas("it cannot replay its records exactly")
	} else {
		n.stage.rescale = rescaleSource
	}
	if info.Discover > 0 {
		n.refuseReplicas("it discovers splits while it runs, and each replica would find them at a different moment")
	}
	spec.out = outputOf[T](n)
	n.stage.newHead = func(t *task) head { return newSourceHead(t, spec) }
	return spec.out
}

func (spec *sourceSpec[T]) setEventTime(n *node, o *options) {
	var ok bool
	switch spec.timeOf, ok = o.timeOf.(func(T) time.Time); {
	case o.timeOf != nil && !ok:
		n.failf("its records have the type %v, but EventTime was given a %T", reflect.TypeFor[T](), o.timeOf)
	case o.timeOf == nil && o.bounded && !spec.info.Timestamps && !spec.info.Marks:
		n.failf("the source gives no times to its records, so it needs EventTime in place of OutOfOrderness")
	case !n.timed && o.lateByWindow:
		n.failf("LateByWindow needs event time; add the option EventTime or OutOfOrderness")
	case !n.timed && (o.idleAfter != 0 || o.jump != 0):
		n.failf("IdleAfter and MaxJump need event time; add the option EventTime or OutOfOrderness")
	case o.clockLag != 0 && o.idleAfter == 0:
		n.failf("FollowClock applies to idle splits, so it needs the option IdleAfter")
	}
	spec.idleAfter, spec.clockLag, spec.lateByWindow = o.idleAfter, o.clockLag, o.lateByWindow
	spec.rules = eventtime.Rules{
		Bound: o.bound.Milliseconds(), Jump: cmp.Or(o.jump, max(time.Hour, o.bound)).Milliseconds(),
		Unordered: !o.bounded || o.bound == Unordered,
	}
}

// Late returns the side output with the late records of a source. s must be the result of [From]. The records have no event time. Without
// this side output, late records are counted and reported. With it, every record beyond the bound is late, unless the source has
// [LateByWindow], or feeds [AggregateUpdates] or the table of [JoinTable].
func Late[T any](s Stream[T]) Stream[T] {
	n := s.node()
	if s.out.late == nil {
		s.out.late = sourceSide[T](s.out, "late").out
		if !n.timed {
			n.failf("it has no event time, and so no late records")
		}
	}
	return Stream[T]{s.out.late}
}

// Rejected returns the side output with the records that a source could not decode. s must be the result of [From]. The records have no
// event time. Without this side output, such a record stops the job with an error that names its split and offset.
func Rejected[T any](s Stream[T]) Stream[BadRecord] {
	s.node()
	if s.out.rejected == nil {
		s.out.rejected = sourceSide[BadRecord](s.out, "rejected").out
	}
	return Stream[BadRecord]{s.out.rejected}
}

func sourceSide[T any](of *outlet, what string) Stream[T] {
	n := of.node
	if n.stage == nil || n.stage.kind != graph.Source || of != n.outlets[0] {
		n.failf("only a source has %s records; ask for them on the stream that From returned", what)
	}
	side := outputOf[T](n)
	side.out.label, side.out.timed = "side output of "+what+" records", false
	return side
}
