// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package slot

// Twin is a former name.
//
// Deprecated: Use [Machine.StandbyJVM].
func (m *Machine) Twin() int {
	return m.StandbyJVM()
}

// TwinEnded is a former name.
//
// Deprecated: Use [StandbyJVMEnded].
type TwinEnded = StandbyJVMEnded
