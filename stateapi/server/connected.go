// SPDX-License-Identifier: Apache-2.0

// This file tells the supervisor which states are in use.

package server

// Connected returns the sessions that clients have open.
func (m *Machine) Connected() map[uint64]struct{} { return m.server.connected() }
