// SPDX-License-Identifier: Apache-2.0

// Moving replicas off drained machines. This file does no I/O.

package replication

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// exodus marks the drained hosts as ones to avoid, during one round of decisions.
type exodus struct {
	// emptied is true of the drained hosts that may be switched off.
	drained, emptied func(node string) bool
	// leaving is true of those that are about to stop, whatever they still hold.
	leaving func(node string) bool
	// used reports whether a topology has a task for a state.
	used func(*stateapi.Definition) bool
	// known is indexed by the first element of a list of hosts, because the states share a few such lists.
	known map[*replica.Candidate][2]remainingHosts
}

// remainingHosts is a list of hosts with some of them marked, and the number of others that take replicas.
type remainingHosts struct {
	marked []replica.Candidate
	others int
}

// mark returns live with the drained hosts marked, if the others suffice for a primary and this many replicas. A replica otherwise stays
// where it is, because a drain must not cost redundancy. The emptied hosts are the last resort. The receiver may be nil.
func (e *exodus) mark(live []replica.Candidate, replicas int) []replica.Candidate {
	if e == nil || len(live) == 0 {
		return live
	}
	choices, ok := e.known[&live[0]]
	if !ok {
		choices = [2]remainingHosts{without(live, e.drained), without(live, e.emptied)}
		e.known[&live[0]] = choices
	}
	for _, r := range choices {
		if r.others > replicas {
			return r.marked
		}
	}
	return live
}

// markFor is mark for one state. While its task stays on a primary that is about to stop, the other hosts need to suffice only for its
// replicas, so that the state is safe even if the task finds no slot. Once the task moves, one of them becomes the primary.
func (e *exodus) markFor(c replica.Config, v replica.View) []replica.Candidate {
	stays := v.Home == c.Owner && v.Heir == "" && !c.Heir.Active() && c.Next == ""
	if e != nil && v.Copies > 0 && stays && e.leaving(string(c.Owner)) {
		return e.mark(v.Live, v.Copies-1)
	}
	return e.mark(v.Live, v.Copies)
}

// evicts reports whether a state is to leave its drained primary although no migration takes it along. The receiver may be nil.
func (e *exodus) evicts(w replica.SetRecord) bool {
	return e != nil && e.drained(string(cmp.Or(w.Config.Former, w.Config.Owner))) && !e.used(&w.Def)
}

func without(live []replica.Candidate, avoided func(node string) bool) remainingHosts {
	r := remainingHosts{marked: slices.Clone(live)}
	for i, c := range live {
		if r.marked[i].Avoided = avoided(string(c.Peer)); !r.marked[i].Avoided && !c.Full {
			r.others++
		}
	}
	return r
}

func (rc *Controller) newExodus() *exodus {
	if len(rc.Model.Drains()) == 0 {
		return nil
	}
	return &exodus{
		drained: rc.Model.IsDrained, emptied: rc.Model.IsEmptied, leaving: rc.Model.IsLeaving, used: rc.isUsed,
		known: map[*replica.Candidate][2]remainingHosts{},
	}
}

// countHoldings counts the states of each host. used reports whether a running task has a state.
func (s *recordSet) countHoldings(used func(*stateapi.Definition) bool) *model.Holdings {
	all := &model.Holdings{ByNode: map[string]*model.Holding{}}
	for _, c := range s.live {
		if !c.Full {
			all.Hosts = append(all.Hosts, string(c.Peer))
		}
	}
	for _, k := range s.records {
		c, inUse := k.Config, used(&k.Def)
		lists := slices.Concat(c.Copies, c.Joining, c.Learners)
		if !c.Opened {
			lists = slices.Concat(lists, c.Sources, [][]replica.Peer{{c.Former}})
		}
		peers := append(slices.Concat(lists...), c.Owner)
		slices.Sort(peers)
		for _, p := range slices.Compact(peers) {
			h := all.ByNode[string(p)]
			if h == nil {
				h = &model.Holding{Replicas: map[int]int{}, Movable: map[int]int{}}
				all.ByNode[string(p)] = h
			}
			if inUse {
				h.Used++
				h.Replicas[k.Copies]++
			} else {
				h.Idle++
			}
			if !inUse && s.canMove(k) {
				h.Movable[k.Copies]++
			}
		}
		for i := range min(len(c.Copies), len(c.Learners), len(c.Joining)) {
			all.Copying = all.Copying || inUse && len(c.Copies[i]) < k.Copies && len(c.Learners[i])+len(c.Joining[i]) > 0
		}
	}
	return all
}

// canMove reports whether Nimbus decides about a state, its primary is there to send it, and a host has room for it.
func (s *recordSet) canMove(k *knownRecord) bool {
	primary := slices.ContainsFunc(s.live, func(c replica.Candidate) bool { return c.Peer == k.Config.Owner })
	room := !s.exodus.evicts(k.SetRecord()) || s.roomyHost(k, s.exodus.mark(s.live, k.Copies)) != "" || !k.Config.Opened && !s.isShort(k.Config.Owner)
	return primary && room && len(k.Missing) == 0 && len(s.claims[k.Def.Name]) == 0 && !s.parked[k.Def.Name]
}

// uses reports whether t, which may be nil, has a task for a state. While an update holds t, it may yet rename or rescale any of its states.
func uses(t *model.Topology, d *stateapi.Definition) bool {
	return t != nil && t.Readable() && t.Code.Submitter() == d.Owner && (t.Held || t.NodeOfState(d) != "")
}

func (rc *Controller) isUsed(d *stateapi.Definition) bool {
	return uses(rc.Model.ByName(d.Topology), d)
}

// answerHoldings gives those who wait in Holdings the outcome of the round that has just ended.
func (rc *Controller) answerHoldings(s *recordSet) {
	var all *model.Holdings
	for {
		select {
		case answer := <-rc.holdingsWanted:
			if all == nil {
				all = s.countHoldings(rc.isUsed)
				all.Safety = s.safety(rc.isUsed, rc.Model.IsDrained)
			}
			answer <- all
		default:
			return
		}
	}
}
