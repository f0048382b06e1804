// SPDX-License-Identifier: Apache-2.0

// This file reports how much memory the tables take.

package shard

// TableBytes returns the memory of all tables, or 0 until the store is ready. It takes no namespace's lock.
func (s *Store) TableBytes() uint64 {
	select {
	case <-s.ready:
		return s.arena.Allocated()
	default:
		return 0
	}
}
