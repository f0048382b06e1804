// SPDX-License-Identifier: Apache-2.0

// This file decides the fate of each packet of one direction. Time comes as a value.

package netem

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// longestQueue is how long a packet may wait in front of a line with a rate. Later ones are dropped, as by a router.
const longestQueue = 50 * time.Millisecond

// Conditions are those of one direction. The zero value passes all at once.
type Conditions struct {
	Delay time.Duration
	// Loss is the share of packets that are lost; 1 is a cut.
	Loss float64
	// Rate is in bits a second, IP headers included; 0 is no bound.
	Rate int64
}

// line is one direction.
type line struct {
	mu sync.Mutex // guards all below
	Conditions
	dice *rand.Rand
	free time.Time // when the last packet has left
	// carried counts the bytes of the packets that were not lost. mu does not guard it.
	carried atomic.Int64
}

func (l *line) set(c Conditions) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Conditions = c
}

// admit says when a packet of so many bytes arrives, if it does.
func (l *line) admit(now time.Time, size int) (due time.Time, arrives bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dice.Float64() < l.Loss {
		return due, false
	}
	if l.Rate == 0 {
		return now.Add(l.Delay), true
	}
	wait := max(l.free.Sub(now), 0)
	if wait > longestQueue {
		return due, false
	}
	l.free = now.Add(wait + time.Duration(size)*8*time.Second/time.Duration(l.Rate))
	return l.free.Add(l.Delay), true
}
