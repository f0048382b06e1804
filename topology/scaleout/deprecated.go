// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package scaleout

// Look is a former name.
//
// Deprecated: Use [Trend.Observe].
func (t *Trend) Look(m Measure, now Route, maxHelpers int) (Change, bool) {
	return t.Observe(m, now, maxHelpers)
}
