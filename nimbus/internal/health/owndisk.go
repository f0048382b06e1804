// SPDX-License-Identifier: Apache-2.0

// Watching the disk of the leader, which stores no topology while that disk hangs, is full or cannot be written.

package health

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/disk/diskprobe"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/room"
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

// watchOwnDisk lets another Nimbus lead while a disk of this one is stalled or full, until ctx ends. A Nimbus that stays the leader lists a problem.
func (hm *Monitor) watchOwnDisk(ctx context.Context) {
	probes := map[string]*diskprobe.Probe{}
	for _, dir := range hm.cfg.Dirs {
		probes[dir] = diskprobe.New(dir)
	}
	var steppedAside time.Time
	stalls := 0
	fulls := 0
	for clock.Wait(ctx, ownProbeEvery) == nil {
		var dir string
		var status diskprobe.Status
		if hm.Leader.Ready() {
			dir, status = longestStall(ctx, probes)
		}
		if status.Stalled == 0 {
			fulls = hm.countFull(fulls)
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

// longestStall tests each directory, and returns the one that has been stalled for longest, if any.
func longestStall(ctx context.Context, probes map[string]*diskprobe.Probe) (stalled string, longest diskprobe.Status) {
	for dir, probe := range probes {
		if status := probe.CheckWithin(ctx, ownProbeWait); status.Stalled > longest.Stalled {
			stalled = dir
			longest = status
		}
	}
	return stalled, longest
}

func isOnFullDisk(dir string) bool {
	space, err := room.OfFileSystem(dir)
	return err == nil && space.IsFull()
}

// countFull returns in how many tests a disk of the leader has been full since it last had room. It steps aside only once in that time, so
// the leadership comes to rest if all disks are full. The problem space-low names the disk.
func (hm *Monitor) countFull(before int) int {
	switch {
	case !slices.ContainsFunc(hm.cfg.Dirs, isOnFullDisk):
		return 0
	case !hm.Leader.Ready():
		return before
	case before+1 == stalledProbes:
		hm.StepAside()
	}
	return before + 1
}

// noteGatewayDisk keeps the fault of the active gateway's disk, if it has one.
func (hm *Monitor) noteGatewayDisk(host string, d sitestore.Disk) {
	if d.StalledMillis <= 0 {
		hm.gatewayDisk.Store(nil)
		return
	}
	stalled := time.Duration(d.StalledMillis) * time.Millisecond
	hm.gatewayDisk.Store(&problems.Sick{
		Ailment: problems.StalledDisk, Host: host, Since: hm.Now().Add(-stalled), Took: stalled, Dir: d.Dir, Error: d.Error,
	})
}

// sick returns the faults of the supervisors, and those of the disks of this Nimbus and of the active gateway.
func (hm *Monitor) sick() []problems.Sick {
	var list []problems.Sick
	for _, disk := range []*problems.Sick{hm.ownDisk.Load(), hm.gatewayDisk.Load()} {
		if disk != nil {
			list = append(list, *disk)
		}
	}
	return append(list, hm.Replication.Sick()...)
}
