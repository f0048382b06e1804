// SPDX-License-Identifier: Apache-2.0

// This file keeps the hosts and links that are set aside out of the choice of a state's replica hosts.

package sickness

import (
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// Avoidance marks the hosts that are set aside in lists of candidate replica hosts. It caches its results, so it is valid for only one
// round of placement decisions.
type Avoidance struct {
	aside map[Subject]Case
	// known caches the candidate lists that Mark has returned, because many states have the same hosts, primary and number of replicas.
	known map[markKey][]replica.Candidate
}

type markKey struct {
	live     *replica.Candidate
	primary  replica.Peer
	replicas int
}

// NewAvoidance returns an Avoidance for the cases that are set aside, or nil if no case is set aside.
func NewAvoidance(cases []Case) *Avoidance {
	a := &Avoidance{aside: map[Subject]Case{}, known: map[markKey][]replica.Candidate{}}
	for _, c := range cases {
		if c.Aside {
			a.aside[c.Subject] = c
		}
	}
	if len(a.aside) == 0 {
		return nil
	}
	return a
}

// Mark returns a copy of live, the candidate replica hosts, with flags that keep one state's replicas off the hosts that are set aside, or
// whose link from primary is. replicas is the number that the state needs. If the receiver is nil, Mark returns live itself.
//
// A host that blocks commits is marked Full (it gets no new replicas) and Blocking (commits go on without it). A host that still works is
// marked Full only if it is not the primary and enough other hosts remain, because a slow replica is better than none. Neither flag is set
// if the primary runs an older release. A host whose executors must start elsewhere is marked Suspect, so that no task waits for it.
func (a *Avoidance) Mark(live []replica.Candidate, primary replica.Peer, replicas int) []replica.Candidate {
	if a == nil || len(live) == 0 {
		return live
	}
	key := markKey{&live[0], primary, replicas}
	if a.known[key] == nil {
		a.known[key] = a.mark(live, primary, replicas)
	}
	return a.known[key]
}

func (a *Avoidance) mark(live []replica.Candidate, primary replica.Peer, replicas int) []replica.Candidate {
	// A primary of an older release gives up its replica on a host that is marked Full before a replacement exists. Hosts that are set
	// aside are therefore not marked Full for that primary.
	legacy := slices.ContainsFunc(live, func(c replica.Candidate) bool { return c.Peer == primary && c.Legacy })
	marked := slices.Clone(live)
	var working []int
	others := 0
	for i, c := range live {
		host, hostAside := a.aside[Subject{Host: string(c.Peer)}]
		link, linkAside := a.aside[Subject{Host: string(c.Peer), From: string(primary)}]
		marked[i].Suspect = c.Suspect || host.Evicted
		hostBlocks := hostAside && host.Blocks()
		linkBlocks := linkAside && link.Blocks()
		switch {
		case legacy, c.Peer == primary && !hostBlocks:
		case hostBlocks, linkBlocks:
			marked[i].Full = true
			marked[i].Blocking = true
		case hostAside, linkAside:
			working = append(working, i)
		case !c.Full && !c.Avoided:
			others++
		}
	}
	if others >= max(replicas, 1) {
		for _, i := range working {
			marked[i].Full = true
		}
	}
	return marked
}

// FullToRelieve returns the hosts that should get no work because their disks are full. It returns nil if too few other hosts remain for a
// primary and its replicas, or if more than a third of the hosts, and more than one host, are full.
func FullToRelieve(live []replica.Candidate, replicas int) (full []replica.Peer) {
	for _, c := range live {
		if c.Full {
			full = append(full, c.Peer)
		}
	}
	if len(live)-len(full) <= replicas || len(full) > max(len(live)/3, 1) {
		return nil
	}
	return full
}
