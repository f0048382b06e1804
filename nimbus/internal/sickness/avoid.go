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
	// known caches the results of Mark, because many states use the same list of hosts.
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

// Mark returns the candidates in live, with the sick hosts marked, for a state that has the given primary and number of replicas. It does
// not modify live. The receiver may be nil.
//
// A host that is set aside is marked Full, so it gets no new replicas. If the host blocks commits, it is also marked Blocking, so that
// commits go on without it. A host that still works is marked only if enough other hosts remain, because a slow replica is better than no
// replica. An evicted host is also marked Suspect, so that no task waits for it.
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
	// A primary of an older release cannot replace a full host without first giving up the replica there, so no host is marked Full for it.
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
