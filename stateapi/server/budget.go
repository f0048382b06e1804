// SPDX-License-Identifier: Apache-2.0

// This file bounds the memory of large requests.

package server

import (
	"sync"
	"time"
)

// budget bounds the bytes of large requests that are on their way in.
type budget struct {
	mu   sync.Mutex // guards all below
	left int64
	huge time.Time     // when the last request ended that is worth freeing
	rest time.Duration // how long after huge rests says yes next; 0: no more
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
		b.huge, b.rest = time.Now(), restAfter
	}
}

// rests says that a huge request has passed and no other comes: what it took, several times its size, would stay for minutes. It says so a few times, at
// doubling distances, since a batch is garbage only when it is committed, applied and past the snapshot that it set off.
func (b *budget) rests(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rest == 0 || now.Sub(b.huge) < b.rest {
		return false
	}
	if b.rest = 2 * now.Sub(b.huge); b.rest > lastRest {
		b.rest = 0
	}
	return true
}
