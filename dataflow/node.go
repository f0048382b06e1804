// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file records operators and their connections while a dataflow is being built.
//
// An operator with state is added in three steps: inputOf describes each input, addKeyed (or addStage) adds the operator, and outputOf
// creates its main output and any side outputs. When the engine creates a task, the operator's newHead function calls emitter to get the
// consumer of each output.

import (
	"fmt"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/internal/format/statetype"
)

// node is one operator.
type node struct {
	df *Dataflow
	// name is final only when the dataflow is built. named says that the user chose it.
	name  string
	named bool
	// stage is nil for a stateless operator.
	stage   *stageSpec
	outlets []*outlet
	// timed says that the operator's outputs have event time.
	timed bool
	// blocking says that the operator may wait for other systems.
	blocking bool
	// nondeterministic has the reasons why two replicas could produce different results.
	nondeterministic []string
	mistakes         []error
	// localOnly says why the operator cannot run on a cluster, or is "".
	localOnly string
	// connector is the Source or the Sink, if the operator is one.
	connector any
	// fallible is the type of the operator's records if it can have the side output Failed, and failed is that output once it was asked for.
	fallible reflect.Type
	failed   *outlet
	// retries is nil unless the operator is a MapAsync.
	retries *Retries
	// site is the one that the user has named, or "".
	site string
	// calendars has those of the windows of this operator and of all before it.
	calendars gotype.Calendars
}

// fail records a mistake, which Build reports with the operator's name. It ignores nil.
func (n *node) fail(err error) {
	if err != nil {
		n.mistakes = append(n.mistakes, err)
	}
}

func (n *node) failf(format string, args ...any) { n.fail(fmt.Errorf(format, args...)) }

// require records a mistake unless an argument, such as "function", was given.
func (n *node) require(given bool, what string) {
	if !given {
		n.failf("its %s is nil", what)
	}
}

// refuseReplicas declares that the operator is not deterministic. The reason is a clause such as "it uses processing time". It ignores "".
func (n *node) refuseReplicas(reason string) {
	if reason != "" {
		n.nondeterministic = append(n.nondeterministic, reason)
	}
}

// outlet is one output of an operator.
type outlet struct {
	node *node
	// label describes the output in errors.
	label string
	// timed says that progress in event time applies to the records.
	timed     bool
	discarded bool
	readers   []*reader
	// late and rejected are the side outputs of a source's main output, once they have been asked for.
	late, rejected *outlet
}

// reader is one input of an operator.
type reader struct {
	node *node
	// fuse creates a stateless operator for one task, and returns its graph.Consumer.
	fuse func(t *task) any
	// input and index are set instead if the operator has state.
	input *input
	index int
}

// stageSpec describes an operator that has state, and so begins a stage.
type stageSpec struct {
	// name is the user's name for the operator.
	name string
	kind graph.Kind
	// tasks is the number of tasks. 0 means Dataflow.KeyGroups.
	tasks int
	// stateType and guarantee are those of graph.Stage.
	stateType, guarantee string
	// needsEventTime makes an input without event time a mistake.
	needsEventTime bool
	// inputs are numbered by their position.
	inputs []input
	// newHead creates the operator for one task. It opens nothing.
	newHead func(t *task) head
	// rescale is that of graph.Stage.
	rescale func(from, to int) graph.Rescaler
	// convert is nil unless the types in the state can change. migrations has the user's functions for that.
	convert    func(stored []*statetype.Type, migrations []codec.Migration) (graph.Conversion, error)
	migrations []codec.Migration
	// passesLate says that the operator can pass a late record on, and hasTable that its second input has the changes of a table.
	passesLate, hasTable bool
	// border is that of graph.Stage.
	border *graph.Border
	// calendar is nil unless the operator's windows follow one.
	calendar *gotype.Calendar
}

// exchange describes how records of type T reach an operator that has state.
type exchange[T any] struct {
	// round and decode are those of graph.Edge.
	round  func(progress.Ranges) progress.Ranges
	decode func(data []byte) (graph.Batch, error)
	// stragglers and admits are those of keyed.Input.
	stragglers func(t int64, finished progress.Ranges) []int64
	admits     func(t int64, finished progress.Ranges) bool
	// newSender creates the end of an edge in the sending task t. t.receivers(edge) is the number of tasks at the other end.
	newSender func(t *task, edge int) graph.Sender[T]
}

// input is an exchange without its type.
type input struct {
	from    *outlet
	round   func(progress.Ranges) progress.Ranges
	decode  func(data []byte) (graph.Batch, error)
	admits  func(t int64, finished progress.Ranges) bool
	connect func(t *task, edge int) any
	// stragglers is that of the exchange, and cross is crossRecords for its type.
	stragglers func(t int64, finished progress.Ranges) []int64
	cross      func(b *border, in *input, meaning string) error
	// combine, if not nil, builds an edge from another site that carries partial results. name is that of the stage that computes them.
	combine func(b *border, name string) error
}

// inputOf describes an input that reads s.
func inputOf[T any](s Stream[T], e exchange[T]) input {
	s.node()
	in := newInput(e)
	in.from, in.cross = s.out, crossRecords[T]
	return in
}

// newInput describes an input that has no stream yet.
func newInput[T any](e exchange[T]) input {
	return input{round: e.round, decode: e.decode, admits: e.admits, stragglers: e.stragglers, connect: func(t *task, edge int) any {
		sender := e.newSender(t, edge)
		t.senders[edge], t.stragglers[edge] = sender, e.stragglers
		return graph.Consumer[T](func(values []T, times []int64) error {
			if err := t.interrupted(); err != nil {
				return err
			}
			if slices.Contains(t.closed, edge) {
				return sendStragglers(sender, values, t.ajar[edge])
			}
			t.sent += int64(len(values))
			return sender.Consume(values, times)
		})
	}}
}

// addKeyed adds a keyed operator to the dataflow of its first input.
func addKeyed(spec stageSpec) *node {
	spec.kind = graph.Keyed
	return spec.inputs[0].from.node.df.addStage(spec)
}

// addStage adds an operator that has state.
func (df *Dataflow) addStage(spec stageSpec) *node {
	n := &node{df: df, name: spec.name, named: true, stage: &spec, timed: true}
	df.nodes = append(df.nodes, n)
	if spec.calendar != nil {
		n.calendars = gotype.Calendars{spec.calendar}
	}
	for i := range spec.inputs {
		n.read(spec.inputs[i].from, &reader{node: n, input: &spec.inputs[i], index: i})
	}
	if spec.needsEventTime && !n.timed {
		n.failf("it needs event time, which its input lacks: give each source before it the option EventTime or OutOfOrderness " +
			"(late and rejected records never have event time)")
	}
	return n
}

// addStateless adds a stateless operator behind s, and names it after the place from which the exported function kind was called.
// The caller connects it with fuse.
func addStateless[T any](s Stream[T], kind string) *node {
	n := &node{df: s.node().df, name: kind, timed: true}
	if _, file, line, ok := runtime.Caller(2); ok {
		n.name = fmt.Sprintf("%s at %s:%d", kind, filepath.Base(file), line)
	}
	n.df.nodes = append(n.df.nodes, n)
	return n
}

// fuse makes the stateless operator n read s. create is called once for each task of each stage that s has records of.
func fuse[T any](n *node, s Stream[T], create func(t *task) graph.Consumer[T]) {
	s.node()
	n.read(s.out, &reader{node: n, fuse: func(t *task) any { return create(t) }})
}

func (n *node) read(from *outlet, r *reader) {
	if other := from.node.df; other != n.df {
		// Both dataflows are refused, because the operator's output belongs to only one of them.
		n.failf("it reads a stream of another dataflow, %q", other.name)
		from.node.failf("its %s is read by an operator of another dataflow, %q", from.label, n.df.name)
		return
	}
	n.timed = n.timed && from.timed
	for _, calendar := range from.node.calendars {
		if !slices.Contains(n.calendars, calendar) {
			n.calendars = append(n.calendars, calendar)
		}
	}
	from.readers = append(from.readers, r)
}

// outputOf adds an output to n, whose inputs must have been connected. The first is the main output, and the others are side outputs.
// Outputs may be added until the dataflow is built.
func outputOf[T any](n *node) Stream[T] {
	out := &outlet{node: n, label: "output", timed: n.timed}
	if len(n.outlets) > 0 {
		out.label = "side output of type " + reflect.TypeFor[T]().String()
	}
	n.outlets = append(n.outlets, out)
	return Stream[T]{out}
}
