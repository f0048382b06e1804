// SPDX-License-Identifier: Apache-2.0

// This file ranks the slots on which a replica of a dataflow could have a worker.

package scheduler

import (
	"cmp"
	"slices"
)

// surroundings is a snapshot of the machines and racks that a dataflow uses, from which the slots for one replica are ranked.
type surroundings struct {
	*arranger
	replica int
	// own counts this replica's workers on each machine, so that new workers go to the least used machines. foreign holds the machines that
	// the other replica uses or has in the current assignment, on which this replica gets no new worker.
	own     map[string]int
	foreign map[string]bool
	racks   [maxReplicas][]string
}

func (a *arranger) surroundings(r int) *surroundings {
	u := &surroundings{arranger: a, replica: r, own: map[string]int{}, foreign: map[string]bool{}, racks: a.racksOf(a.plan)}
	for at := range a.flow.assigned[1-r] {
		u.foreign[a.hostOf(a.flow, at)] = true
	}
	for _, s := range a.plan.used {
		if host := a.hostOf(a.flow, a.slots[s].Slot); a.replicaOn[s] == r {
			u.own[host]++
		} else {
			u.foreign[host] = true
		}
	}
	return u
}

// drawbacks lists the reasons against putting a dataflow's worker on a slot, the most important first. Slots are ranked by comparing the
// fields in order.
type drawbacks struct {
	// unreliable is true for a supervisor that is blacklisted or absent.
	unreliable, sharedRack, slow bool
	// unfavored is true if the topology's conf lists the host as unfavored. notFavored is true unless the conf lists the host as favored.
	unfavored, notFavored bool
	// neighbours counts the other workers of the same replica on the slot's machine. Fewer is better, which spreads the replica.
	neighbours int
}

func (d drawbacks) compare(other drawbacks) int {
	return cmp.Or(falseFirst(d.unreliable, other.unreliable), falseFirst(d.sharedRack, other.sharedRack), falseFirst(d.slow, other.slow),
		falseFirst(d.unfavored, other.unfavored), falseFirst(d.notFavored, other.notFavored), cmp.Compare(d.neighbours, other.neighbours))
}

// falseFirst compares two Booleans for a sort in which false comes before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// drawbacks returns the reasons against a worker of this replica on slot s, such as a blacklisted supervisor or a rack shared with the
// other replica. The slot must be free or have a worker of this replica.
func (u *surroundings) drawbacks(s slotRef) drawbacks {
	at := &u.slots[s]
	if at.node < 0 {
		return drawbacks{unreliable: true}
	}
	n := &u.nodes[at.node]
	d := drawbacks{unreliable: n.barred, sharedRack: slices.Contains(u.racks[1-u.replica], n.rack), slow: n.slow, neighbours: u.own[n.host]}
	d.unfavored, d.notFavored = slices.Contains(u.flow.unfavored, n.host), !slices.Contains(u.flow.favored, n.host)
	if at.count > 0 {
		d.neighbours--
	}
	return d
}

// freeSlots returns the free slots that the replica may take, the best first. essential means that the replica cannot run without another
// worker. Unless essential is true, the result leaves out blacklisted supervisors, and also the other replica's racks if the replicas share
// no rack yet.
func (u *surroundings) freeSlots(essential bool) []slotRef {
	type offer struct {
		drawbacks
		slot slotRef
		// fresh is false if the replica has the slot in the current assignment, so its worker there may still be running. Among equally
		// suitable slots, a slot that the replica already has is preferred.
		fresh bool
		// free counts the usable free slots on the same supervisor. As the last tie-breaker, the supervisor with more wins.
		free int
	}
	var offers []offer
	apart := commonRack(u.racks) == ""
	for i := range u.nodes {
		n, first := &u.nodes[i], len(offers)
		for s := n.first; s < n.end && !u.foreign[n.host]; s++ {
			d := u.drawbacks(s)
			joinsRacks := d.sharedRack && apart
			safe := !d.unreliable && !joinsRacks
			acceptable := essential || safe
			if u.assignable(s) && acceptable {
				offers = append(offers, offer{drawbacks: d, slot: s, fresh: !u.flow.assigned[u.replica][u.slots[s].Slot]})
			}
		}
		for k := first; k < len(offers); k++ {
			offers[k].free = len(offers) - first
		}
	}
	slices.SortStableFunc(offers, func(x, y offer) int {
		return cmp.Or(x.compare(y.drawbacks), falseFirst(x.fresh, y.fresh), cmp.Compare(y.free, x.free))
	})
	slots := make([]slotRef, len(offers))
	for i, o := range offers {
		slots[i] = o.slot
	}
	return slots
}
