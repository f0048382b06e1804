// SPDX-License-Identifier: Apache-2.0

// This file finds the faults that explain the supervisors' reports.

package sickness

import (
	"cmp"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// A disk or a replica host is slow if its latency is at least slowFloor, and at least slowFactor times the usual (median) latency.
	slowFloor  = 200 * time.Millisecond
	slowFactor = 8
	// strainedAfter is the duration of a synced write from which a disk counts as strained. Waits that a strained disk explains are not
	// blamed on the primary's network. If most disks are strained, the cause is taken to be shared, and no further host is set aside.
	strainedAfter = 1500 * time.Millisecond
	// linkMargin is added to the failure detector's timeout before a silent link counts as a fault, so that a dead host is declared lost
	// before its links are blamed.
	linkMargin = 500 * time.Millisecond
	// slowestBytesPerMilli is the rate of the slowest network that counts as healthy, 8 Mbit/s. The time that a primary's pending changes
	// need at this rate is not blamed on its network.
	slowestBytesPerMilli = 1000
)

// Kind says which part of a host or link is faulty, and in what way.
type Kind int

const (
	// StalledDisk is a disk that hangs, fails or is read-only.
	StalledDisk Kind = iota
	// CutOff is a primary that cannot connect to most of its replica hosts, or whose changes reach none.
	CutOff
	// SlowNetwork is a primary whose small changes reach all its replica hosts late, although their disks are quick.
	SlowNetwork
	// SilentLink is a replica host that does not answer one primary.
	SilentLink
	// SlowDisk is a disk whose synced writes take many times as long as on the other supervisors.
	SlowDisk
	// SlowLink is a replica host that takes many times as long to answer one primary as the primary's other replica hosts do.
	SlowLink
)

func (k Kind) String() string {
	return [...]string{"stalled disk", "cut off", "slow network", "silent link", "slow disk", "slow link"}[k]
}

// AllowsCommits reports whether commits keep going through a host or link with this kind of fault, only more slowly. It is false for
// SlowNetwork, which delays all commits of a primary and is treated like an outage.
func (k Kind) AllowsCommits() bool { return k == SlowDisk || k == SlowLink }

// mustPersist reports whether this kind of fault is a slow disk, link or network, which counts only after it has lasted for slowAfter, so
// that a brief spike is ignored.
func (k Kind) mustPersist() bool { return k.AllowsCommits() || k == SlowNetwork }

// Subject identifies the host or link that has a fault. If From is set, the fault concerns only the requests of the primary From to Host.
type Subject struct{ Host, From string }

// Fault describes what is wrong with a host or link.
type Fault struct {
	Kind Kind
	// Took is how long the disk, link or network has been unresponsive, or its latency if it is only slow.
	// Usual is the latency with which a slow Took was compared. For a disk it is the median of the cluster's disks, and for a link the
	// median of the primary's other links. For a network it is the delay of the slowest disk involved.
	Took, Usual time.Duration
	// Dir is the directory on the faulty disk, and Error is the error that the disk returned, if any. Both are empty for network faults.
	Dir, Error string
}

// Cluster describes the supervisors to Triage.Assess, which gets their reports separately.
type Cluster struct {
	// Supervisors lists the live supervisors. Hosts lists the live supervisors that are registered as replica hosts.
	Supervisors, Hosts []string
	// Replaced lists the supervisors that had a fault or were on probation at the previous assessment, and that no commit needs any longer.
	// If one of these supervisors is set aside and still blocks commits, it does not count towards the limit on hosts that are set aside.
	Replaced []string
	// Timeout is the failure detector's current timeout, which is longer in an overloaded cluster.
	Timeout time.Duration
}

// evidence holds the reports and the facts about the cluster from which diagnose finds the faults.
type evidence struct {
	Cluster
	// reports has the current reports of the live supervisors.
	reports map[string]monitor.Symptoms
	// hostFor holds how long each replica host has been registered and alive. Reported waits are capped at this time, because waiting for a
	// host while it was down says nothing about its health now.
	hostFor map[string]time.Duration
}

// millis converts reported milliseconds to a duration. It clamps the value between 0 and 1000 hours, because a report may hold any number.
func millis(n int64) time.Duration {
	return time.Duration(min(max(n, 0), (1000*time.Hour).Milliseconds())) * time.Millisecond
}

// diagnose returns the faults of all hosts and links. It blames a link only if neither of its ends has a fault that explains the wait.
func (e evidence) diagnose() map[Subject]Fault {
	faults := map[Subject]Fault{}
	usual := e.usualSync()
	for node, report := range e.reports {
		if fault, found := e.diagnoseHost(report, usual); found {
			faults[Subject{Host: node}] = fault
		}
	}
	for node, report := range e.reports {
		own, sick := faults[Subject{Host: node}]
		if sick && !own.Kind.AllowsCommits() {
			continue
		}
		contacts := e.contactsOf(report)
		for _, c := range contacts {
			fault, found := e.diagnoseLink(c, contacts)
			other, explained := faults[Subject{Host: c.Supervisor}]
			if explained && other.Kind.AllowsCommits() {
				explained = fault.Kind.AllowsCommits()
			}
			if found && !explained {
				faults[Subject{Host: c.Supervisor, From: node}] = fault
			}
		}
	}
	return faults
}

// diagnoseHost returns the fault that a supervisor's own report shows in its disk or its network, and whether there is a fault. usual is
// the median latency of the cluster's disks.
func (e evidence) diagnoseHost(report monitor.Symptoms, usual time.Duration) (Fault, bool) {
	disk := report.Disk
	if stalled := millis(disk.StalledMillis); stalled >= e.Timeout {
		return Fault{Kind: StalledDisk, Took: stalled, Dir: disk.Dir, Error: disk.Error}, true
	}
	var unreachable []time.Duration
	contacts := e.contactsOf(report)
	for _, c := range contacts {
		if silence := min(millis(c.UnreachableMillis), e.hostFor[c.Supervisor]); silence >= e.Timeout+linkMargin {
			unreachable = append(unreachable, silence)
		}
	}
	// A primary counts as cut off only if at least two hosts are unreachable, because a single broken link does not show which of its ends
	// is at fault.
	if len(unreachable) >= 2 && 2*len(unreachable) > len(contacts) {
		return Fault{Kind: CutOff, Took: slices.Max(unreachable)}, true
	}
	if fault, found := e.diagnoseNetwork(report, contacts); found {
		return fault, true
	}
	sync := millis(disk.SyncMillis)
	// If most disks in the cluster are very slow, each very slow disk counts as a fault, although none is much slower than the median.
	allCrawl := min(sync, usual) >= strainedAfter
	return Fault{Kind: SlowDisk, Took: sync, Usual: usual, Dir: disk.Dir}, allCrawl || isSlow(sync, usual)
}

// diagnoseNetwork returns a fault of a primary's own network (CutOff or SlowNetwork), and whether it has found a fault. The network is at
// fault if the primary sends changes to at least two replica hosts, and waits too long for all of them. Waits that the size of the changes
// or a slow disk explains do not count.
func (e evidence) diagnoseNetwork(report monitor.Symptoms, contacts []monitor.Contact) (Fault, bool) {
	var transfer time.Duration
	var waits, latencies []time.Duration
	disks := diskDelay(report)
	for _, c := range contacts {
		transfer += millis(c.PendingBytes / slowestBytesPerMilli)
		if c.WaitMillis <= 0 && c.LatencyMillis <= 0 {
			continue
		}
		disks = max(disks, diskDelay(e.reports[c.Supervisor]))
		wait := min(millis(c.WaitMillis), e.hostFor[c.Supervisor])
		waits = append(waits, wait)
		latencies = append(latencies, cmp.Or(millis(c.LatencyMillis), wait))
	}
	if len(waits) < 2 {
		return Fault{}, false
	}
	if wait := slices.Min(waits); wait-transfer >= e.Timeout+linkMargin {
		return Fault{Kind: CutOff, Took: wait}, disks < strainedAfter
	}
	latency := slices.Min(latencies)
	return Fault{Kind: SlowNetwork, Took: latency, Usual: disks}, isSlow(latency-transfer, disks)
}

// diskDelay returns how long a supervisor takes for a synced write. An overloaded processor lengthens this time too.
func diskDelay(report monitor.Symptoms) time.Duration {
	return millis(max(report.Disk.SyncMillis, report.Disk.StalledMillis, monitor.UsualSyncMillis))
}

// diagnoseLink returns the fault (SilentLink or SlowLink) of the link from a primary to the replica host that c describes, and whether
// there is a fault. all describes every replica host of the primary; the others' median latency is the standard for slowness.
func (e evidence) diagnoseLink(c monitor.Contact, all []monitor.Contact) (Fault, bool) {
	wait := min(millis(max(c.WaitMillis, c.UnreachableMillis)), e.hostFor[c.Supervisor])
	if wait >= e.Timeout+linkMargin {
		return Fault{Kind: SilentLink, Took: wait}, true
	}
	latency := millis(c.LatencyMillis)
	if latency < slowFloor {
		return Fault{}, false
	}
	var others []time.Duration
	for _, other := range all {
		if other.Supervisor != c.Supervisor && other.LatencyMillis > 0 {
			others = append(others, millis(other.LatencyMillis))
		}
	}
	if len(others) == 0 {
		return Fault{}, false
	}
	usual := median(others)
	return Fault{Kind: SlowLink, Took: latency, Usual: usual}, isSlow(latency, usual)
}

// contactsOf returns the waits and latencies that a supervisor has reported for other supervisors, limited to those that are replica hosts
// now.
func (e evidence) contactsOf(report monitor.Symptoms) []monitor.Contact {
	return slices.DeleteFunc(slices.Clone(report.Contacts), func(c monitor.Contact) bool {
		_, isHost := e.hostFor[c.Supervisor]
		return !isHost || c.Supervisor == report.Supervisor
	})
}

// usualSync returns the median latency of a synced write over the disks of all live supervisors.
func (e evidence) usualSync() time.Duration {
	all := make([]time.Duration, 0, len(e.Supervisors))
	for _, node := range e.Supervisors {
		all = append(all, millis(max(e.reports[node].Disk.SyncMillis, monitor.UsualSyncMillis)))
	}
	return median(all)
}

// isGeneral reports whether more than half of the supervisors have a fault, or a disk that begins to stall. The cause is then something
// that the supervisors share, and moving work would only add to the load. retired holds the sick supervisors that have already been
// replaced, which are left out of the count.
func (e evidence) isGeneral(faults map[Subject]Fault, retired map[string]bool) bool {
	affected := 0
	for node, report := range e.reports {
		if retired[node] {
			continue
		}
		_, sick := faults[Subject{Host: node}]
		if sick || millis(report.Disk.StalledMillis) >= strainedAfter {
			affected++
		}
	}
	return 2*affected > len(e.Supervisors)-len(retired)
}

func isSlow(latency, usual time.Duration) bool {
	return latency >= slowFloor && latency >= slowFactor*usual
}

// median returns the lower median, or 0 if there are no values. It sorts values in place.
func median(values []time.Duration) time.Duration {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}
