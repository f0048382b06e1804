// SPDX-License-Identifier: Apache-2.0

// Watching the disk of the leader, which stores no topology while that disk hangs or cannot be written.

package health

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/disk/diskprobe"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/problems"
)

const (
	// ownProbeEvery is the pause between two tests of the disk, and ownProbeWait how long each waits for its result.
	ownProbeEvery = 4 * time.Second
	ownProbeWait  = time.Second
	// stalledProbes is how many tests in a row must find the disk stalled. A count, unlike a time, does not grow while the process is paused.
	stalledProbes = 3
	// stepAsideEvery limits how often the leadership changes if the disks of all Nimbuses are stalled.
	stepAsideEvery = 5 * time.Minute
)

// watchOwnDisk lets another Nimbus lead while this one's disk is stalled, until ctx ends. A Nimbus that stays the leader lists a problem.
func (hm *Monitor) watchOwnDisk(ctx context.Context) {
	if len(hm.cfg.Dirs) == 0 {
		return
	}
	dir := hm.cfg.Dirs[0]
	probe := diskprobe.New(dir)
	var steppedAside time.Time
	stalls := 0
	for clock.Wait(ctx, ownProbeEvery) == nil {
		var status diskprobe.Status
		if hm.Leader.Ready() {
			waiting, cancel := context.WithTimeout(context.WithoutCancel(ctx), ownProbeWait)
			status = probe.Check(waiting)
			cancel()
		}
		// A slow disk is stalled at each test too, but never for long.
		stalls++
		if status.Stalled == 0 {
			stalls = 0
		}
		if stalls < stalledProbes || status.Stalled < 2*ownProbeEvery {
			hm.ownDisk.Store(nil)
			continue
		}
		sick := &problems.Sick{Ailment: problems.StalledDisk, Host: hm.Self().Host, Since: hm.Now().Add(-status.Stalled), Took: status.Stalled, Dir: dir}
		if status.Err != nil {
			sick.Error = status.Err.Error()
		}
		hm.ownDisk.Store(sick)
		if time.Since(steppedAside) >= stepAsideEvery {
			steppedAside = time.Now()
			hm.StepAside()
		}
	}
}

// sick returns the faults of the supervisors, and that of this Nimbus's disk.
func (hm *Monitor) sick() []problems.Sick {
	var list []problems.Sick
	if own := hm.ownDisk.Load(); own != nil {
		list = append(list, *own)
	}
	return append(list, hm.Replication.Sick()...)
}
