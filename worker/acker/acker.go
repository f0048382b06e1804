// SPDX-License-Identifier: Apache-2.0

package acker

// This file holds the arithmetic of trees.

import "time"

// Kind is the type of a message. Each corresponds to one of Storm's acker streams.
type Kind uint8

// Spouts and bolts send all these kinds to an acker, which answers with all but Init.
const (
	// Init starts a tree, with its spout's task and the XOR of its first edges.
	Init Kind = iota + 1
	// Ack reports an acked tuple, with the XOR of its edge and those anchored to it. As an answer, it means that the tree is complete.
	Ack
	// Fail means that a tuple of the tree has failed.
	Fail
	// Reset restarts the tree's message timeout.
	Reset
)

// Message is a report to an acker or its answer. It must keep to four fields: with more, Go passes it through memory instead of registers,
// which costs a tenth of a worker's time.
type Message struct {
	Root int64
	// Value is the XOR of Init and Ack. In an answer it is how long the acker has known the tree, in nanoseconds.
	Value int64
	// Task is the spout's task in Init and in answers. Otherwise it is the sender, which matters only for statistics.
	Task int32
	Kind Kind
}

// generations is the number of rotations after which a tree is forgotten, as in Storm. Its spout has timed it out by then.
const generations = 3

// tree is the state of one tuple tree.
type tree struct {
	value, started int64
	spout          int32 // the spout's task, once Init has arrived
	begun, failed  bool
}

// Acker tracks the trees of one acker task.
type Acker struct{ trees *Rotating[tree] }

// New makes an acker without trees.
func New() *Acker { return &Acker{NewRotating[tree](generations)} }

// Len is how many trees are known.
func (a *Acker) Len() int { return a.trees.Len() }

// Tell applies a message, and returns the answer for the spout if one is due. now is in nanoseconds of a monotonic clock.
func (a *Acker) Tell(m Message, now int64) (answer Message, ok bool) {
	at, isNew := a.trees.put(m.Root)
	t := &a.trees.places[at].value
	if isNew {
		t.started = now
	}
	switch m.Kind {
	case Init:
		t.value ^= m.Value
		t.spout, t.begun = m.Task, true
	case Ack:
		t.value ^= m.Value
	case Fail:
		t.failed = true
		a.trees.Touch(m.Root) // as in Storm
	case Reset:
		a.trees.Touch(m.Root)
	}
	if !t.begun {
		return Message{}, false
	}
	answer = Message{Root: m.Root, Value: now - t.started, Task: t.spout}
	switch {
	case t.value == 0:
		answer.Kind = Ack
	case t.failed:
		answer.Kind = Fail
	case m.Kind == Reset:
		answer.Kind = Reset
		return answer, true
	default:
		return Message{}, false
	}
	a.trees.free(at)
	return answer, true
}

// Rotate makes all trees older and forgets those that are too old. Storm does it after each message timeout.
func (a *Acker) Rotate() (forgotten int) {
	a.trees.Rotate(func(int64, tree) { forgotten++ })
	return forgotten
}

// Delta is an answer's time as Storm sends it, in milliseconds.
func (m Message) Delta() int64 { return m.Value / int64(time.Millisecond) }
