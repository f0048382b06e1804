// SPDX-License-Identifier: Apache-2.0

// What a bolt has counted of each stream that it takes.

package stats

import "iter"

// Input is a stream that a bolt takes.
type Input struct{ Source, Stream string }

// Inputs yields the sum of each in a window; none for a spout or for nil.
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
