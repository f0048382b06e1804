// SPDX-License-Identifier: Apache-2.0

// This file halts a dataflow whose primary has lost the only copy of a state.
//
// A primary also reports a loss if the epoch has risen before it first opened a new state. Config.Unwritten tells the two apart. A primary
// that has data repeats HasState in every epoch until that note is gone, and neither acknowledges nor shows the data before.
// A legacy primary does not, so its states never keep the note.

package replica

// withLoss notes that the primary has lost the only copy of a dataflow's state. The job would take the loss of all its states for a first
// start and repeat its output, so the state stays closed until the primary has it again or an operator removes it.
func (c Config) withLoss() (Config, bool) {
	if c.Lost {
		return c, false
	}
	c.Epoch++
	c.Lost = true
	c.Doubted = true
	return c, true
}

// written ends Unwritten. The epoch rises, so that the record is stored and reaches the primary.
func (c Config) written() Config {
	if c.Unwritten {
		c.Unwritten = false
		c.Epoch++
	}
	return c
}

// showsData reports whether a report, even an outdated one, shows that this state has been on its primary's disk.
func (c Config) showsData(r Report) bool {
	return r.From == c.Owner && r.Epoch >= c.Begun && (r.HasState || len(r.Ready) > 0 || r.bringsKeys())
}
