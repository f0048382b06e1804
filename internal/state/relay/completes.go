// SPDX-License-Identifier: Apache-2.0

// This file tells a reader of a cut in advance how a state's records end.

package relay

// Completes reports whether the records of the state with index i end with the Batch of a checkpoint that it had only prepared, but that
// other tasks had committed.
func (c *Cut) Completes(i int) bool { return c.prepared[i] == Batch }
