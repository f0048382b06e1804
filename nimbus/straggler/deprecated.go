// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package straggler

// Look is a former name.
//
// Deprecated: Use [Watch.Poll].
func (w *Watch) Look(readings []Reading) []Straggler {
	return w.Poll(readings)
}
