// SPDX-License-Identifier: Apache-2.0

// This file watches the gateway's own disk, and leaves the site to a standby if that disk hangs, fails, is read-only or is full.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/internal/disk/diskprobe"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/room"
)

const (
	// probeEvery is the pause between two tests of the disk, and probeWait how long each waits for its result.
	probeEvery = time.Second
	probeWait  = 250 * time.Millisecond
	// faultyProbes is how many tests in a row must find the same fault. A count, unlike a time, does not grow while the process is paused.
	faultyProbes = 5
	// stalledFor is how long a write must also have been unanswered, because a slow disk is stalled at each test too.
	stalledFor = 5 * time.Second
	// resignEvery limits how often a gateway resigns, in case the disks of all are sick.
	resignEvery = 5 * time.Minute
	// candidateWait is how long a gateway waits for its disk before it stands for election.
	candidateWait = 2 * time.Second
)

// diskFault is a fault that has lasted. At most one of its fields is set.
type diskFault struct {
	stalled diskprobe.Status
	full    bool
}

// diskWatch tests one directory. It is safe for concurrent use.
type diskWatch struct {
	dir   string
	probe *diskprobe.Probe
	fault atomic.Pointer[diskFault]
}

func newDiskWatch(dir string) *diskWatch { return &diskWatch{dir: dir, probe: diskprobe.New(dir)} }

// run tests the disk until ctx ends. It does not log, because the log may be on that disk.
func (w *diskWatch) run(ctx context.Context) {
	stalls := 0
	fulls := 0
	for clock.Wait(ctx, probeEvery) == nil {
		status := w.probe.CheckWithin(ctx, probeWait)
		stalls++
		fulls++
		if status.Stalled == 0 {
			stalls = 0
		}
		if status.Stalled > 0 || !w.isFull() {
			fulls = 0
		}
		fault := &diskFault{full: fulls >= faultyProbes}
		if stalls >= faultyProbes && status.Stalled >= stalledFor {
			fault.stalled = status
		}
		w.fault.Store(fault)
	}
}

func (w *diskWatch) isFull() bool {
	space, err := room.OfFileSystem(w.dir)
	return err == nil && space.IsFull()
}

func (w *diskWatch) current() diskFault {
	if fault := w.fault.Load(); fault != nil {
		return *fault
	}
	return diskFault{}
}

// stallError describes a disk that completes no writes. It is nil for any other.
func stallError(dir string, status diskprobe.Status) error {
	switch {
	case status.Stalled == 0:
		return nil
	case status.Err != nil:
		return fmt.Errorf("its disk cannot be written: %w", status.Err)
	default:
		return fmt.Errorf("a write to %s has not returned for %v", dir, status.Stalled.Round(time.Second))
	}
}

// hasStandby reports whether another gateway watches this one.
func (t *term) hasStandby() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, connections := range t.standbys {
		if connections > 0 {
			return true
		}
	}
	return false
}

// awaitSickDisk returns the reason once a standby would serve the site better than this gateway, or nil if ctx ends first.
//
// The data on a stalled disk is unavailable anyway, so any standby will do. A full disk still delivers its data, so the standby must have all.
func (c *candidate) awaitSickDisk(ctx context.Context, t *term) error {
	for clock.Wait(ctx, probeEvery) == nil {
		fault := c.ownDisk.current()
		if time.Since(c.resigned) < resignEvery || !t.hasStandby() {
			continue
		}
		if err := stallError(c.cfg.Dir, fault.stalled); err != nil {
			return err
		}
		if fault.full && t.synced.Load() {
			return errors.New("its disk is full")
		}
	}
	return nil
}

// resign ends a term without waiting for the gateway's parts, which a hung disk may block. It returns when another gateway has been
// elected, or has had the time for that.
func (c *candidate) resign(ctx context.Context, t *term) {
	c.resigned = time.Now()
	t.resigned.Store(true)
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Election.Timeout+takeoverMargin)
	defer cancel()
	for ctx.Err() == nil {
		active, err := c.store.ActiveGateway(ctx)
		if err == nil && active.Term != t.number {
			return
		}
		_ = c.store.EndTerm(ctx, t.number) // The loop repeats it.
		_ = clock.Wait(ctx, confirmInterval/4)
	}
}
