// SPDX-License-Identifier: Apache-2.0

// This file limits the memory of data in transit.

package drpc

import "sync/atomic"

// freeBytes is the size up to which a body or a result is not charged, so that peers with large ones cannot stop small calls.
// The number of connections bounds these.
const freeBytes = 4 << 10

// budget is a number of bytes that can be taken without waiting.
type budget struct {
	limit int64
	used  atomic.Int64
}

func (b *budget) take(n int64) bool {
	if b.used.Add(n) > b.limit {
		b.used.Add(-n)
		return false
	}
	return true
}

func (b *budget) give(n int64) { b.used.Add(-n) }
