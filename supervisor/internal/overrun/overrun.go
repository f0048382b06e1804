// SPDX-License-Identifier: Apache-2.0

// This file has the decisions.

package overrun

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	mib = 1 << 20
	// The reserve is a sixteenth of the limit, up to maxReserve. Keyed state stops growing well before that.
	reserveDivisor = 16
	maxReserve     = 64 * mib
	// fastestGrowth is about how many bytes a second one thread can get from the kernel.
	fastestGrowth = 2 << 30
	shortestPause = 10 * time.Millisecond
	longestPause  = time.Second
)

// Container is the memory of a container in bytes. Used leaves out the cache of files. A Limit of 0 means that there is none.
type Container struct{ Limit, Used uint64 }

// spare returns what is left before the reserve.
func (c Container) spare() uint64 {
	usable := c.Limit - min(c.Limit/reserveDivisor, maxReserve)
	return usable - min(usable, c.Used)
}

// IsExhausted reports whether a worker has to be stopped.
func (c Container) IsExhausted() bool { return c.Limit > 0 && c.spare() == 0 }

// Pause returns how long the next measurement may wait.
func (c Container) Pause() time.Duration {
	if c.Limit == 0 {
		return longestPause
	}
	untilExhausted := time.Duration(min(float64(c.spare())/fastestGrowth, longestPause.Seconds()) * float64(time.Second))
	return max(untilExhausted, shortestPause)
}

// Worker is the memory of a worker and its children in bytes. Private leaves out files and the shared memory of keyed state.
type Worker struct {
	Pid               int
	Private, Assigned uint64
}

func (w Worker) excess() int64 { return int64(w.Private) - int64(w.Assigned) }

// Choose returns the worker that is furthest above its assignment, or least below it. It reports false if there is no worker.
func Choose(workers []Worker) (Worker, bool) {
	if len(workers) == 0 {
		return Worker{}, false
	}
	return slices.MaxFunc(workers, func(a, b Worker) int { return cmp.Compare(a.excess(), b.excess()) }), true
}

// Reason explains to an operator why a worker was stopped.
func (c Container) Reason(w Worker) string {
	return fmt.Sprintf("was stopped with %d MB in use, because its supervisor's container was reaching its limit of %d MB; "+
		"raise that limit, or make the worker use less memory", w.Private/mib, c.Limit/mib)
}
