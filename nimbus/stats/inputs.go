// SPDX-License-Identifier: Apache-2.0

// This file exposes a bolt's counters by input stream.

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
