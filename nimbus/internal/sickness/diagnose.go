// SPDX-License-Identifier: Apache-2.0

// Finding the faults that explain the supervisors' reports.

package sickness

import (
	"cmp"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// A disk or a replica host is slow if it takes at least slowFloor, and slowFactor times as long as the median of the others.
	slowFloor  = 200 * time.Millisecond
	slowFactor = 8
	// strainedAfter is the stall from which a disk explains the waits of others, and counts towards a fault of all disks.
	strainedAfter = 1500 * time.Millisecond
	// linkMargin is how much longer than the detection timeout a link may be silent, so that a lost host is found to be lost first.
	linkMargin = 500 * time.Millisecond
	// slowestBytesPerMilli is the rate of the slowest network that counts as healthy, 8 Mbit/s.
	slowestBytesPerMilli = 1000
)

// Kind is a kind of fault. A lower one is more urgent.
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
	// SlowDisk is a disk that answers many times later than the others.
	SlowDisk
	// SlowLink is a replica host that answers one primary many times later than the others.
	SlowLink
)

func (k Kind) String() string {
	return [...]string{"stalled disk", "cut off", "slow network", "silent link", "slow disk", "slow link"}[k]
}

// AllowsCommits reports whether commits proceed in spite of such a fault.
func (k Kind) AllowsCommits() bool { return k == SlowDisk || k == SlowLink }

// mustPersist reports whether such a fault counts only after slowAfter.
func (k Kind) mustPersist() bool { return k.AllowsCommits() || k == SlowNetwork }

// Subject is the host of a fault. If From is set, the fault concerns only that primary's requests to the host.
type Subject struct{ Host, From string }

// Fault is a diagnosis.
type Fault struct {
	Kind Kind
	// Took is the length of the wait, or the latency of something slow. Usual is then the latency of the others.
	Took, Usual time.Duration
	// Dir and Error describe a disk.
	Dir, Error string
}

// Cluster is the input of an assessment, apart from the reports.
type Cluster struct {
	// Supervisors lists those that are alive, and Hosts those of them that are registered as replica hosts.
	Supervisors, Hosts []string
	// Replaced lists the supervisors that had a case at the previous assessment, and that no commit needs any longer.
	Replaced []string
	// Timeout is the failure detector's current timeout, which is longer in an overloaded cluster.
	Timeout time.Duration
}

// evidence is the input of a diagnosis.
type evidence struct {
	Cluster
	// reports has the current reports of the live supervisors.
	reports map[string]monitor.Symptoms
	// hostFor says for how long each replica host has been registered and alive. An earlier wait says nothing about its health.
	hostFor map[string]time.Duration
}

// millis converts a reported value, which may be anything.
func millis(n int64) time.Duration {
	return time.Duration(min(max(n, 0), (1000*time.Hour).Milliseconds())) * time.Millisecond
}

// diagnose returns the faults. It blames a link only if neither of its ends has a fault that explains the wait.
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

// diagnoseHost diagnoses a supervisor from its own report.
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
	// With one silent host, nothing shows which end is at fault.
	if len(unreachable) >= 2 && 2*len(unreachable) > len(contacts) {
		return Fault{Kind: CutOff, Took: slices.Max(unreachable)}, true
	}
	if fault, found := e.diagnoseNetwork(report, contacts); found {
		return fault, true
	}
	sync := millis(disk.SyncMillis)
	allCrawl := min(sync, usual) >= strainedAfter // That is a general fault, so it is named and nothing moves.
	return Fault{Kind: SlowDisk, Took: sync, Usual: usual, Dir: disk.Dir}, allCrawl || isSlow(sync, usual)
}

// diagnoseNetwork blames a primary for waits on all its replica hosts that neither the size of its changes nor any disk explains.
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

// diskDelay returns how long a supervisor takes for a synced write. A starved processor shows in it too.
func diskDelay(report monitor.Symptoms) time.Duration {
	return millis(max(report.Disk.SyncMillis, report.Disk.StalledMillis, monitor.UsualSyncMillis))
}

// diagnoseLink diagnoses one of a primary's contacts.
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

// contactsOf returns the contacts of a report that are replica hosts now.
func (e evidence) contactsOf(report monitor.Symptoms) []monitor.Contact {
	return slices.DeleteFunc(slices.Clone(report.Contacts), func(c monitor.Contact) bool {
		_, isHost := e.hostFor[c.Supervisor]
		return !isHost || c.Supervisor == report.Supervisor
	})
}

// usualSync returns the latency that at least half of the disks reach.
func (e evidence) usualSync() time.Duration {
	all := make([]time.Duration, 0, len(e.Supervisors))
	for _, node := range e.Supervisors {
		all = append(all, millis(max(e.reports[node].Disk.SyncMillis, monitor.UsualSyncMillis)))
	}
	return median(all)
}

// isGeneral reports whether more than half of the supervisors have a fault, or a disk that begins to stall. The cause is then something
// that they share, and moving work would only add to the load. The retired supervisors do not count.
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

// median returns the lower median, or 0 if there are no values. It sorts them.
func median(values []time.Duration) time.Duration {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}
