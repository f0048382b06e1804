// SPDX-License-Identifier: Apache-2.0

// This file observes this machine's disk and the holders of its replicas.
//
// Nothing here logs or takes a lock of the state server, because either may block for as long as the disk hangs.

package statehost

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/disk/diskprobe"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// observeEvery is the pause between two observations, and idleProbeEvery that between two tests of a disk that no state uses.
	observeEvery   = time.Second
	idleProbeEvery = 5 * time.Second
	// probeWait is how long an observation waits for the test of the disk.
	probeWait = 250 * time.Millisecond
	// pausedAfter is the gap between two observations from which this process counts as having been paused.
	pausedAfter = 4 * time.Second
	// unusualWaitMillis and unusualLatencyMillis are the values from which a wait or a replica host's latency is reported.
	unusualWaitMillis    = 1000
	unusualLatencyMillis = 100
)

// observer holds what is carried from one observation to the next.
type observer struct {
	host     *Host
	probe    *diskprobe.Probe
	disk     diskprobe.Status
	probedAt time.Time
	activity uint64
	// awakeSince is the end of the last pause of this process. No wait counts from earlier, since the answer may have arrived meanwhile.
	awakeSince time.Time
}

// WatchSymptoms passes the observations to report until ctx ends: every second while something is unusual, and once more afterwards. It
// also works while the state server is down or disabled. links returns the value of Symptoms.Workers.
func (h *Host) WatchSymptoms(ctx context.Context, links func() []monitor.WorkerLink, report func(monitor.Symptoms)) {
	o := &observer{host: h, probe: diskprobe.New(h.cfg.Server.Dir), probedAt: time.Now(), awakeSince: time.Now()}
	wasUnusual := false
	for {
		asleep := time.Now()
		if clock.Wait(ctx, observeEvery) != nil {
			return
		}
		if h.cfg.Server.Dir != "" {
			o.probeDisk(ctx)
		}
		if _, paused := clock.ForgivePause(time.Since(asleep), pausedAfter); paused {
			o.awakeSince = time.Now()
		}
		symptoms := o.symptoms()
		symptoms.Workers = links()
		unusual := isUnusual(symptoms)
		if unusual || wasUnusual {
			report(symptoms)
		}
		wasUnusual = unusual
	}
}

// Activity returns a number that changes with the states and replicas on this machine.
func (h *Host) Activity() uint64 {
	if peers := h.peers.Load(); peers != nil {
		return peers.Activity()
	}
	return 0
}

// probeDisk tests the disk if it is in use, was unusual, or has not been tested for a while.
func (o *observer) probeDisk(ctx context.Context) {
	before := o.activity
	o.activity = o.host.Activity()
	unusual := o.disk.Stalled > 0 || o.disk.Latency.Milliseconds() >= monitor.UsualSyncMillis
	if o.activity == before && !unusual && time.Since(o.probedAt) < idleProbeEvery {
		return
	}
	o.probedAt = time.Now()
	o.disk = o.probe.CheckWithin(ctx, probeWait)
}

func (o *observer) symptoms() monitor.Symptoms {
	awake := time.Since(o.awakeSince)
	millis := func(wait time.Duration) int64 { return min(wait, awake).Milliseconds() }
	var s monitor.Symptoms
	s.Disk = monitor.DiskSymptoms{Dir: o.host.cfg.Server.Dir, StalledMillis: millis(o.disk.Stalled), SyncMillis: o.disk.Latency.Milliseconds()}
	if o.disk.Err != nil {
		s.Disk.Error = rootcause.Abridged(o.disk.Err.Error(), monitor.LongestWhy)
	}
	if c := o.host.replication.Load(); c != nil {
		if failing, err := c.replicas.WriteFault(); err != nil && millis(failing) > s.Disk.StalledMillis {
			s.Disk.StalledMillis = millis(failing)
			s.Disk.Error = rootcause.Abridged(err.Error(), monitor.LongestWhy)
		}
		for _, contact := range c.PollContacts() {
			s.Contacts = append(s.Contacts, monitor.Contact{
				Supervisor: string(contact.Peer), WaitMillis: millis(contact.Wait), UnreachableMillis: millis(contact.Unreachable),
				LatencyMillis: (contact.Latency + time.Millisecond - 1).Milliseconds(), PendingBytes: contact.Pending,
			})
		}
	}
	if replicator := o.host.crossSite.Load(); replicator != nil {
		for _, w := range replicator.Waits() {
			if millis(w.For) >= unusualWaitMillis {
				s.Sites = append(s.Sites, monitor.SiteWait{Topology: w.State.Topology, Site: w.Site, WaitMillis: millis(w.For)})
			}
		}
	}
	return bounded(s)
}

// bounded keeps the longest wait of each topology for each site, and limits the lists.
func bounded(s monitor.Symptoms) monitor.Symptoms {
	slices.SortFunc(s.Contacts, func(a, b monitor.Contact) int { return cmp.Compare(b.WaitMillis, a.WaitMillis) })
	s.Contacts = s.Contacts[:min(len(s.Contacts), monitor.MaxContacts)]
	slices.SortFunc(s.Sites, func(a, b monitor.SiteWait) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), cmp.Compare(a.Site, b.Site), cmp.Compare(b.WaitMillis, a.WaitMillis))
	})
	s.Sites = slices.CompactFunc(s.Sites, func(a, b monitor.SiteWait) bool { return a.Topology == b.Topology && a.Site == b.Site })
	s.Sites = s.Sites[:min(len(s.Sites), monitor.MaxSiteWaits)]
	return s
}

func isUnusual(s monitor.Symptoms) bool {
	if s.Disk.StalledMillis > 0 || s.Disk.SyncMillis >= monitor.UsualSyncMillis || len(s.Sites)+len(s.Workers) > 0 {
		return true
	}
	return slices.ContainsFunc(s.Contacts, func(c monitor.Contact) bool {
		return max(c.WaitMillis, c.UnreachableMillis) >= unusualWaitMillis || c.LatencyMillis >= unusualLatencyMillis
	})
}
