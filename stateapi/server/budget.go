// SPDX-License-Identifier: Apache-2.0

// This file limits the memory that large requests use.

package server

import (
	"sync"
	"time"
)

// budget limits the total size of the large requests in progress, and decides when their memory should be
// returned to the operating system.
type budget struct {
	mu sync.Mutex // guards the fields below
	// left is the number of bytes that are still available.
	left      int64
	huge      time.Time     // when the last request of at least worthFreeing bytes ended
	freeDelay time.Duration // how long after huge shouldFree next reports true; 0 means never
}

func (b *budget) take(n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n > b.left {
		return false
	}
	b.left -= n
	return true
}

func (b *budget) give(n int64) {
	if n == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.left += n
	if n >= worthFreeing {
		b.huge, b.freeDelay = time.Now(), firstFreeDelay
	}
}

// shouldFree reports whether it is time to return memory to the operating system, because a huge request has
// ended and no other has followed. Such a request uses several times its size, which the Go runtime would keep
// for minutes. shouldFree reports true several times, at doubling intervals, because a batch becomes garbage
// only after it has been committed and applied, and the snapshot that it triggered has finished.
func (b *budget) shouldFree(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.freeDelay == 0 || now.Sub(b.huge) < b.freeDelay {
		return false
	}
	b.freeDelay = 2 * now.Sub(b.huge)
	if b.freeDelay > maxFreeDelay {
		b.freeDelay = 0
	}
	return true
}
