// SPDX-License-Identifier: Apache-2.0

// This file exposes an executor's counters by stream.

package stats

import "iter"

// Input is an input stream of a bolt.
type Input struct{ Source, Stream string }

// Inputs yields the sum of each input stream in a window. It yields nothing for a spout or if c is nil.
func (c *Counts) Inputs(w Window) iter.Seq2[Input, Sum] {
	return func(yield func(Input, Sum) bool) {
		if c == nil || w >= noWindow {
			return
		}
		for i := range c.streams {
			if s := &c.streams[i]; s.id.input && !yield(Input{s.id.source, s.id.name}, s.sum(w, false)) {
				return
			}
		}
	}
}

// Outputs yields how many tuples were emitted on each stream since the worker's start. It yields nothing if c is nil.
func (c *Counts) Outputs() iter.Seq2[string, int64] {
	return func(yield func(string, int64) bool) {
		if c == nil {
			return
		}
		for i := range c.streams {
			if s := &c.streams[i]; !s.id.input && !yield(s.id.name, s.cells[AllTime].counts[emitted]) {
				return
			}
		}
	}
}

// Emitted returns what Outputs yields for one stream.
func (c *Counts) Emitted(stream string) int64 {
	for name, n := range c.Outputs() {
		if name == stream {
			return n
		}
	}
	return 0
}
