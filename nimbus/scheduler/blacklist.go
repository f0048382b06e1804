// SPDX-License-Identifier: Apache-2.0

// This file temporarily excludes supervisors that fail repeatedly from scheduling.

package scheduler

import (
	"cmp"
	"maps"
	"slices"
)

// BlacklistLimits says when a supervisor is blacklisted, and for how long.
type BlacklistLimits struct {
	// Faults is how many faults within Window put a supervisor on the list;
	// 0 switches the blacklist off (blacklist.scheduler.tolerance.count).
	Faults int
	// Window is how long a fault counts, in seconds (blacklist.scheduler.tolerance.time.secs).
	Window int64
	// Resume is how long a supervisor stays on the list, in seconds (blacklist.scheduler.resume.time.secs).
	Resume int64
	// BadSlots makes a dead worker a fault of its supervisor
	// (blacklist.scheduler.assume.supervisor.bad.based.on.bad.slot).
	BadSlots bool
	// Merge is the time in seconds within which several faults of a supervisor count as one fault, because workers that die together may be
	// noticed in different passes (nimbus.monitor.freq.secs, the interval of Storm's passes).
	Merge int64
}

// DefaultBlacklistLimits returns the limits that Storm uses by default.
func DefaultBlacklistLimits() BlacklistLimits {
	return BlacklistLimits{Faults: 3, Window: 300, Resume: 1800, BadSlots: true, Merge: 10}
}

// Blacklist holds the fault history of each supervisor, by id. A pass returns a new Blacklist, and does not modify its input.
type Blacklist map[string]Record

// Record is the fault history of one supervisor.
type Record struct {
	// Seen is when the supervisor was last present, in seconds. The record of a supervisor that is not blacklisted is dropped once it has
	// been absent for longer than BlacklistLimits.Window.
	Seen int64
	// Absent is true if the supervisor was missing in the last pass, so that one absence counts as only one fault.
	Absent bool
	// Dead lists the supervisor's ports on which the last pass found a dead executor, in ascending order, so that the next pass does not
	// count the same death as another fault.
	Dead []int32
	// Faults lists the times of the supervisor's faults within BlacklistLimits.Window, in ascending order.
	Faults []int64
	// Until is the time in seconds at which the supervisor leaves the blacklist, or 0 if it is not blacklisted.
	Until int64
}

// Blacklisted returns the sorted ids of the supervisors that are currently blacklisted.
func (b Blacklist) Blacklisted() []string {
	var out []string
	for id, r := range b {
		if r.Until > 0 {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}

// observe returns the next blacklist, with a fault for each supervisor that has vanished or has a newly dead
// slot. If all supervisors vanish at once, the network or the cluster state is the likely cause, and no fault
// is counted.
func (b Blacklist) observe(now int64, l BlacklistLimits, p *pass) Blacklist {
	if l.Faults <= 0 {
		return nil
	}
	next := make(Blacklist, len(p.nodes)+len(b))
	for i := range p.nodes {
		n := &p.nodes[i]
		r := b[n.id]
		r.Seen, r.Absent = now, false
		dead := p.deadPorts(n)
		if l.BadSlots && hasNew(dead, r.Dead) {
			r.Faults = withFault(r.Faults, now, l.Merge)
		}
		r.Dead = dead
		next[n.id] = r.settle(now, l)
	}
	for id, r := range b {
		if _, present := p.index[id]; present {
			continue
		}
		if !r.Absent && len(p.nodes) > 0 {
			r.Faults = withFault(r.Faults, now, l.Merge)
		}
		r.Absent, r.Dead = true, nil
		r = r.settle(now, l)
		if r.Until > 0 || now-r.Seen <= l.Window {
			next[id] = r
		}
	}
	return next
}

// settle returns the record as of now. It drops the faults that are older than the window, ends an expired blacklisting, and blacklists the
// supervisor if it has too many faults.
func (r Record) settle(now int64, l BlacklistLimits) Record {
	if r.Until > 0 && now >= r.Until {
		r.Until, r.Faults = 0, nil
	}
	for len(r.Faults) > 0 && now-r.Faults[0] > l.Window {
		r.Faults = r.Faults[1:]
	}
	if r.Until == 0 && len(r.Faults) >= l.Faults {
		r.Until = now + l.Resume
	}
	return r
}

// withFault returns the fault times with now appended, unless the previous fault was less than merge seconds ago.
func withFault(faults []int64, now, merge int64) []int64 {
	if n := len(faults); n > 0 && now-faults[n-1] < merge {
		return faults
	}
	return append(slices.Clone(faults), now)
}

// release takes supervisors off the blacklist, the longest-listed first, until the topologies have enough slots, and clears their faults.
// It returns the new blacklist and the sorted ids of the released supervisors.
func (b Blacklist) release(p *pass) (Blacklist, []string) {
	barred := b.Blacklisted()
	barred = slices.DeleteFunc(barred, func(id string) bool {
		n, present := p.index[id]
		return !present || p.nodes[n].free == 0
	})
	if len(barred) == 0 {
		return b, nil
	}
	lacking := -p.free
	for _, id := range barred {
		lacking += int(p.nodes[p.index[id]].free)
	}
	for i := range p.plans {
		lacking += p.plans[i].lacking()
	}
	slices.SortStableFunc(barred, func(x, y string) int { return cmp.Compare(b[x].Until, b[y].Until) })
	var released []string
	next := b
	for _, id := range barred {
		if lacking <= 0 {
			break
		}
		if released == nil {
			next = maps.Clone(b)
		}
		r := next[id]
		r.Until, r.Faults = 0, nil
		next[id] = r
		released = append(released, id)
		lacking -= int(p.nodes[p.index[id]].free)
	}
	slices.Sort(released)
	return next, released
}

// deadPorts returns the ports of a node on which this pass has found a dead executor, in ascending order.
func (p *pass) deadPorts(n *node) []int32 {
	var out []int32
	for s := n.first; s < n.end; s++ {
		if p.slots[s].dead {
			out = append(out, p.slots[s].Port)
		}
	}
	return out
}

// hasNew reports whether ports contains a port that is not in before.
func hasNew(ports, before []int32) bool {
	return slices.ContainsFunc(ports, func(p int32) bool { return !slices.Contains(before, p) })
}
