// SPDX-License-Identifier: Apache-2.0

package graph

// This file defines how a stage's stored state is divided among another number of tasks.

// Emit adds an entry to the state of a new task. It keeps no reference to the slices.
type Emit func(task int, key, value []byte)

// Rescaler turns the entries that a stage's old tasks have at one checkpoint into those of its new tasks. It sees all entries twice, in no
// particular order. task is the index of the old task, and the slices are valid during the call.
type Rescaler interface {
	// Survey is called for each entry first.
	Survey(task int, key, value []byte) error
	// Plan is called once after that, and emits the entries that do not belong to a key. It fails if the state cannot be divided.
	Plan(emit Emit) error
	// Route is then called for each entry, by several goroutines at once.
	Route(task int, key, value []byte, emit Emit) error
}
