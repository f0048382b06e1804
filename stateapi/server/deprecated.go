// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package server

// Copies is a former name.
//
// Deprecated: Use [Replicator].
type Copies = Replicator

// MemoryFolder is a former name.
//
// Deprecated: Use [MemoryDir].
func MemoryFolder(dir string) string {
	return MemoryDir(dir)
}

// SetCopies is a former name.
//
// Deprecated: Use [Machine.SetReplicator].
func (m *Machine) SetCopies(c Copies) {
	m.SetReplicator(c)
}
