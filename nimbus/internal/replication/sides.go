// SPDX-License-Identifier: Apache-2.0

// The division of the replica hosts between the two replicas of a dataflow. This file does no I/O.
//
// A commit waits for every replica host of its state. If one replica of a dataflow kept state on a machine of the other, the loss of that
// machine would stop the first and hold up the checkpoints of the second. So each gets a side of the cluster: the machines on which it runs,
// and some of the unused ones. The redundancy of the state matters more, however, so a side that is too small is extended.

package replication

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// The sides. The first two are the numbers of the dataflow's replicas.
const (
	firstSide = iota
	secondSide
	noSide
)

// sidedHost is a replica host.
type sidedHost struct {
	// zone is its rack or failure domain, or else its machine.
	machine, zone string
	// runs is the replica that has a worker on it, or noSide.
	runs int
	// full is true if it takes no new replicas.
	full bool
}

// avoidedHosts reports for each host whether the states of a dataflow's replica should stay off it. They need a number of machines, including
// that of their primary. The dataflow's name decides how the unused machines are divided, so that a change of one affects few others.
func avoidedHosts(name string, own int, hosts []sidedHost, need int) []bool {
	unit := func(h sidedHost) string { return h.zone }
	owners, shared := ownersOf(hosts, unit)
	if shared {
		unit = func(h sidedHost) string { return h.machine }
		owners, _ = ownersOf(hosts, unit)
	}
	hash := func(unit string) uint64 { return xxhash.Sum64String(name + "/" + unit) }
	var unused []uint64
	for _, h := range hosts {
		if _, owned := owners[unit(h)]; !owned {
			unused = append(unused, hash(unit(h)))
		}
	}
	slices.Sort(unused)
	unused = slices.Compact(unused)
	// The unused units before cut belong to the first side, and the others to the second.
	outside := func(side, cut int) (avoided []bool, enough bool) {
		machines := map[string]bool{}
		for _, h := range hosts {
			owner, owned := owners[unit(h)]
			if at, _ := slices.BinarySearch(unused, hash(unit(h))); !owned && at >= cut {
				owner = secondSide
			}
			if avoided = append(avoided, owner != side); owner == side && !h.full {
				machines[h.machine] = true
			}
		}
		return avoided, len(machines) >= need
	}
	suffices := func(side, cut int) bool {
		_, enough := outside(side, cut)
		return enough
	}
	cut, _ := slices.BinarySearch(unused, 1<<63)
	for cut < len(unused) && !suffices(firstSide, cut) && suffices(secondSide, cut+1) {
		cut++
	}
	for cut > 0 && !suffices(secondSide, cut) && suffices(firstSide, cut-1) {
		cut--
	}
	allUnused := [...]int{firstSide: len(unused), secondSide: 0}[own]
	for _, cut := range [...]int{cut, allUnused} {
		if avoided, enough := outside(own, cut); enough {
			return avoided
		}
	}
	return make([]bool, len(hosts))
}

// ownersOf returns the replica that runs in each unit, and whether both run in one.
func ownersOf(hosts []sidedHost, unit func(sidedHost) string) (owners map[string]int, shared bool) {
	owners = map[string]int{}
	for _, h := range hosts {
		if h.runs != noSide {
			other, owned := owners[unit(h)]
			owners[unit(h)], shared = h.runs, shared || owned && other != h.runs
		}
	}
	return owners, shared
}

// sides marks the hosts that states should avoid, during one round of decisions.
type sides struct {
	// find returns a topology by its name. infos has the supervisors' registrations, and migration is the one in progress or nil.
	find      func(name string) *model.Topology
	infos     map[string]*storm.SupervisorInfo
	migration *model.Migration
	known     map[sideKey]markedHosts
}

type sideKey struct {
	topology string
	replica  int
}

// markedHosts is a list of hosts before and after it was marked.
type markedHosts struct{ plain, marked []replica.Candidate }

// mark returns live with the hosts marked that a state with this many replicas should avoid. The receiver may be nil.
func (s *sides) mark(d *stateapi.Definition, live []replica.Candidate, replicas int) []replica.Candidate {
	if s == nil || d.Encoder != stateapi.DataflowEncoder {
		return live
	}
	t := s.find(d.Topology)
	if t == nil || t.Replicas <= 1 {
		return live
	}
	if s.migration != nil && s.migration.After.ID == t.ID {
		t = s.migration.After
	}
	id, found := t.ExecutorOfState(d.Name)
	if !found {
		return live
	}
	key := sideKey{t.ID, t.ReplicaOf(id)}
	if known := s.known[key]; slices.Equal(known.plain, live) {
		return known.marked
	}
	marked := slices.Clone(live)
	for i, avoided := range avoidedHosts(d.Topology, key.replica, s.describe(t, live), max(replicas, 1)+1) {
		marked[i].Avoided = marked[i].Avoided || avoided
	}
	if s.known == nil {
		s.known = map[sideKey]markedHosts{}
	}
	s.known[key] = markedHosts{live, marked}
	return marked
}

func (s *sides) describe(t *model.Topology, live []replica.Candidate) []sidedHost {
	nodes := [...]map[string]bool{t.NodesOfReplica(firstSide), t.NodesOfReplica(secondSide)}
	hosts := make([]sidedHost, len(live))
	for i, c := range live {
		id := string(c.Peer)
		h := sidedHost{machine: id, zone: cmp.Or(c.Domain, id), runs: noSide, full: c.Full || c.Avoided}
		if info := s.infos[id]; info != nil {
			h.machine, h.zone = info.Hostname, cmp.Or(info.SchedulerMeta[model.RackMeta], h.zone)
		}
		for side := range nodes {
			if nodes[side][id] {
				h.runs = side
			}
		}
		hosts[i] = h
	}
	return hosts
}
