// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package container

// LastWords is a former name.
//
// Deprecated: Use [Worker.ExitReason].
func (w *Worker) LastWords() string {
	return w.ExitReason()
}

// Twin is a former name.
//
// Deprecated: Use [StandbyJVM].
type Twin = StandbyJVM
