// SPDX-License-Identifier: Apache-2.0

// Finding a primary for a state that no task has: one of a killed topology, or of a version whose workers are held back.
//
// Such a state waits for its supervisor to return, unless a rescale, an update or an export needs it. It also leaves a drained machine.

package replication

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// needFor is how long one call of Need lasts. Calls within needRenewal of it change nothing.
	needFor     = time.Minute
	needRenewal = 2 * time.Second
)

// needs holds until when the states of each topology are needed. It is safe for concurrent use.
type needs struct {
	mu    sync.Mutex
	until map[stateapi.Name]time.Time // by topologyOf
}

// Need has those states of a topology recovered that have lost their primary, even if no task asks for them. It returns at once.
func (rc *Controller) Need(topology, owner string) {
	n := &rc.needs
	name := stateapi.Name{Topology: topology, Owner: owner}
	n.mu.Lock()
	defer n.mu.Unlock()
	if until := rc.Now().Add(needFor); until.Sub(n.until[name]) > needRenewal {
		n.until[name] = until
		rc.Wake()
	}
}

// current returns the topologies whose states are needed.
func (n *needs) current(now time.Time) map[stateapi.Name]time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	maps.DeleteFunc(n.until, func(_ stateapi.Name, until time.Time) bool { return now.After(until) })
	return maps.Clone(n.until)
}

// standIn returns the supervisor that is to become the primary of a state without a task, or "" if the state stays where it is. live has
// the state's marks. One that could not be recovered remains needed, so that its record goes on naming the supervisors that it waits for.
func (s *recordSet) standIn(k *knownRecord, live []replica.Candidate) replica.Peer {
	c := k.Config
	if !k.Exists() {
		return ""
	}
	find := func(p replica.Peer) int {
		return slices.IndexFunc(live, func(h replica.Candidate) bool { return h.Peer == p })
	}
	_, asked := s.needed[topologyOf(k.Def.Name)]
	primary := find(c.Owner)
	switch {
	case primary >= 0 && !c.Opened && slices.Contains(s.roomOf(string(c.Owner)).Stalled, k.Def.Topology) && (asked || s.exodus.evicts(k.SetRecord())):
		return s.roomyHost(k, live)
	case primary >= 0 && !asked && live[primary].Avoided && s.exodus.evicts(k.SetRecord()):
		return s.roomyHost(k, live)
	case primary >= 0, !asked && (!k.view.StandIn || len(k.Missing) == 0 && c.Opened):
		return ""
	case find(c.Former) >= 0:
		return c.Former
	}
	host := s.roomyHost(k, live)
	if host == "" && len(live) > 0 { // A full or drained host is better than none.
		host = slices.MaxFunc(live, func(a, b replica.Candidate) int {
			return cmp.Compare(s.roomOf(string(a.Peer)).Free, s.roomOf(string(b.Peer)).Free)
		}).Peer
	}
	return host
}

// roomyHost chooses another primary that is neither avoided nor short of room, or returns "". It stays with the one that the record names
// as the next.
func (s *recordSet) roomyHost(k *knownRecord, live []replica.Candidate) replica.Peer {
	roomy := slices.DeleteFunc(slices.Clone(live), func(h replica.Candidate) bool { return s.isShort(h.Peer) })
	if placed := replica.Place(k.Def.Key(), 1, 1, k.Config.Owner, roomy, [][]replica.Peer{{k.Config.Next}})[0]; len(placed) > 0 {
		return placed[0]
	}
	return ""
}

// isShort reports whether a supervisor is short of room for the tables of states.
func (s *recordSet) isShort(p replica.Peer) bool {
	room := s.roomOf(string(p))
	return room.Tight || len(room.Stalled) > 0
}
