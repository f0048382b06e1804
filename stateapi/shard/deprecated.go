// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package shard

// Copies is a former name.
//
// Deprecated: Use [Replicator].
type Copies = Replicator

// MostFed is a former name.
//
// Deprecated: Use [MaxFeedBytes].
const MostFed = MaxFeedBytes

// SetCopies is a former name.
//
// Deprecated: Use [Store.SetReplicator].
func (s *Store) SetCopies(c Copies) {
	s.SetReplicator(c)
}
