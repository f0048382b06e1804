// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file decides when the supervisor stops a worker that uses more memory than it was assigned. The rules are Storm's.

import (
	"bufio"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// policy holds the thresholds of the decision.
type policy struct {
	multiplier                 float64
	overageMB, lowMB, mediumMB int64
	grace                      time.Duration
}

// usage is the memory of one worker, or of all workers of a topology that share memory on this machine.
type usage struct {
	usedMB, limitMB, workers int64
}

// decide returns why the worker must be stopped, or "". waited is how long it has been over its limit while memory was short, and
// waiting reports whether that still holds.
func (p policy) decide(u usage, freeMB int64, waited time.Duration) (why string, waiting bool) {
	if u.usedMB <= u.limitMB {
		return "", false
	}
	over := fmt.Sprintf("used %d MB with a limit of %d MB", u.usedMB, u.limitMB)
	switch hard := max(int64(float64(u.limitMB)*p.multiplier), u.limitMB+p.overageMB*u.workers); {
	case u.usedMB > hard:
		return fmt.Sprintf("%s, and at most %d MB are tolerated", over, hard), false
	case freeMB <= p.lowMB:
		return fmt.Sprintf("%s while only %d MB were free", over, freeMB), false
	case freeMB >= p.mediumMB:
		return "", false
	case waited > p.grace:
		return fmt.Sprintf("%s for more than %v while only %d MB were free", over, p.grace, freeMB), false
	}
	return "", true
}

// sample is the latest measurement of a worker.
type sample struct {
	topology string
	usage
}

// Overuse measures the group, and returns why its worker must be stopped, or "". sharedMB is the memory that the topology's workers
// share on this machine. If it is positive, these workers are judged together, because the kernel charges a shared page to whichever
// touches it first.
func (g *Group) Overuse(topology string, sharedMB float64, now time.Time) string {
	if g == nil {
		return ""
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	place, ok := g.with(memoryController)
	if !ok || g.limits.memoryMB == 0 {
		return ""
	}
	u := usage{usedMB: place.usedMB(), limitMB: g.limits.memoryMB, workers: 1}
	if sharedMB > 0 {
		u = g.m.together(g.id, sample{topology, u})
		u.limitMB += int64(math.Ceil(sharedMB))
	}
	if g.overSince.IsZero() {
		g.overSince = now
	}
	free := int64(math.MaxInt64)
	if u.usedMB > u.limitMB {
		free = g.m.freeMB(place.parent())
	}
	why, waiting := g.m.settings.policy.decide(u, free, now.Sub(g.overSince))
	if !waiting {
		g.overSince = time.Time{}
	}
	return why
}

// together stores a worker's sample, and returns the sum over the workers of its topology.
func (m *Manager) together(workerID string, s sample) (sum usage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples[workerID] = s
	for _, other := range m.samples {
		if other.topology == s.topology {
			sum = usage{sum.usedMB + other.usedMB, sum.limitMB + other.limitMB, sum.workers + 1}
		}
	}
	return sum
}

// freeMB returns the memory that is available on the machine, or below the limit of the parent group if that is less.
func (m *Manager) freeMB(parent place) int64 {
	free := int64(math.MaxInt64)
	if kB, ok := field(filepath.Join(m.kernel.proc, "meminfo"), "MemAvailable:"); ok {
		free = kB >> 10
	}
	if limit, ok := parent.number(parent.choose("memory.limit_in_bytes", "memory.max")); ok {
		free = min(free, limit>>20-parent.usedMB())
	}
	return free
}

// usedMB returns the group's memory without the file cache, which the kernel reclaims when it needs to. It is 0 if it cannot be read.
func (p place) usedMB() int64 {
	used, _ := p.number(p.choose("memory.usage_in_bytes", "memory.current"))
	for _, name := range []string{"active_file", "inactive_file"} {
		cached, _ := field(filepath.Join(p.dir, "memory.stat"), p.choose("total_"+name, name))
		used -= cached
	}
	return max(used, 0) >> 20
}

// field returns the number that follows name in a file with one name and number on each line.
func field(path, name string) (int64, bool) {
	f, err := os.Open(path)
	if err != nil {
		return 0, false
	}
	defer func() { _ = f.Close() }() // it was only read
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if words := strings.Fields(lines.Text()); len(words) > 1 && words[0] == name {
			n, err := strconv.ParseInt(words[1], 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}
