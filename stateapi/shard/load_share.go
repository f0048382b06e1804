// SPDX-License-Identifier: Apache-2.0

// This file keeps loads from taking the processors that reads and commits need. A look-up passes through several threads and processes, and
// would wait behind a transfer in each of them.

package shard

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	// workPerRest is how many times longer a load works than it rests, while it competes with look-ups.
	workPerRest = 3
	// shortestRest is the least that is worth a sleep.
	shortestRest = 2 * time.Millisecond
)

// loadShare is the part of the processors that the loads of a store may use: all but one.
type loadShare struct {
	// turns holds, for each of those processors that is free, how much rest it is owed.
	turns   chan time.Duration
	lookUps atomic.Int32 // those in progress
}

func newLoadShare() *loadShare {
	processors := min(runtime.GOMAXPROCS(0), runtime.NumCPU())
	s := &loadShare{turns: make(chan time.Duration, max(processors-1, 1))}
	for range cap(s.turns) {
		s.turns <- 0
	}
	return s
}

// take waits for a processor. If the loads use all of theirs while look-ups wait, release first lets it rest.
func (s *loadShare) take() (release func()) {
	owed := <-s.turns
	began := time.Now()
	return func() {
		if len(s.turns) == 0 && s.lookUps.Load() > 0 {
			owed += time.Since(began) / workPerRest
		}
		if owed >= shortestRest {
			resting := time.Now()
			<-time.After(owed)
			owed -= time.Since(resting)
		}
		s.turns <- owed
	}
}
