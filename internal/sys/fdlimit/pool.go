// SPDX-License-Identifier: Apache-2.0

// This file is the pool and its shares.

package fdlimit

import (
	"fmt"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	// ownPart is the part of all files that a Share has for its own, and maxOwn the most that it needs to be.
	ownPart = 16
	maxOwn  = 1024
	// restPart is the part that is never shared out, and maxRest the most that it needs to be.
	restPart = 4
	maxRest  = 2048
)

// Pool holds the files that a process may have open. It is safe for concurrent use.
type Pool struct {
	limit int

	mu   sync.Mutex
	free int // guarded by mu
}

// OfProcess gives the files that this process may have open. Go has raised the soft limit to the hard one by now.
func OfProcess() (*Pool, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return nil, fmt.Errorf("read the limit of open files: %w", err)
	}
	return New(int(min(limit.Cur, 1<<30))), nil
}

// New gives limit files.
func New(limit int) *Pool {
	return &Pool{limit: limit, free: limit - min(limit/restPart, maxRest)}
}

// Share gives a part of the process its share.
func (p *Pool) Share() *Share { return p.ShareUpTo(maxOwn) }

// ShareUpTo is Share for a part that needs no more than so many files, and leaves the rest of a share to the pool.
func (p *Pool) ShareUpTo(most int) *Share {
	p.mu.Lock()
	defer p.mu.Unlock()
	own := min(p.limit/ownPart, maxOwn, most, p.free)
	p.free -= own
	return &Share{pool: p, own: own}
}

// Share is what one part of the process may have open. A nil Share gives without end.
type Share struct {
	pool *Pool

	// guarded by pool.mu
	own      int // not taken, of those that are its own
	borrowed int // taken from the pool
}

// Take takes one file, unless there is none left.
func (s *Share) Take() bool {
	if s == nil {
		return true
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	switch {
	case s.own > 0:
		s.own--
	case s.pool.free > 0:
		s.pool.free--
		s.borrowed++
	default:
		return false
	}
	return true
}

// Give gives one back that was taken, to the pool first.
func (s *Share) Give() {
	if s == nil {
		return
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.borrowed > 0 {
		s.borrowed--
		s.pool.free++
		return
	}
	s.own++
}
