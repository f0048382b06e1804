// SPDX-License-Identifier: Apache-2.0

// What supervisors that start or stop need to know about the redundancy of the states. This file does no I/O.

package replication

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// safety summarizes the records. used reports whether a running task has a state.
func (s *recordSet) safety(used func(*stateapi.Definition) bool, drained func(node string) bool) model.Safety {
	all := model.Safety{CopyingFrom: map[string]bool{}, Exposed: map[string]bool{}}
	domains := map[replica.Peer]string{}
	for _, c := range s.live {
		all.Live = append(all.Live, string(c.Peer))
		domains[c.Peer] = cmp.Or(c.Domain, string(c.Peer))
	}
	stays := func(p replica.Peer) bool { return !drained(string(p)) }
	for _, k := range s.records {
		c := k.Config
		if !slices.Contains(all.Live, string(c.Owner)) || len(k.Missing) > 0 {
			continue // Nothing happens to it until a supervisor returns.
		}
		if s.parked[k.Def.Name] || !c.Opened && slices.Contains(s.roomOf(string(c.Owner)).Stalled, k.Def.Topology) {
			continue // It needs an operator or more memory, which may come with the very rollout that would wait for it.
		}
		inUse := used(&k.Def)
		all.Improving = all.Improving || inUse && !c.Opened
		apart := func(p replica.Peer) bool { return domains[p] != domains[c.Owner] }
		copying := !c.Opened || c.Heir.Active()
		for i := range min(len(c.Copies), len(c.Learners), len(c.Joining)) {
			inOneDomain := k.Copies > 0 && !slices.ContainsFunc(c.Copies[i], apart)
			short := inUse && (len(c.Copies[i]) < k.Copies || inOneDomain)
			building := len(c.Learners[i])+len(c.Joining[i]) > 0
			all.Short = all.Short || short
			all.Improving = all.Improving || short && building
			copying = copying || building
			if !stays(c.Owner) && !slices.ContainsFunc(c.Copies[i], stays) {
				all.Exposed[k.Def.Topology] = true
			}
		}
		if copying {
			for _, p := range holders(c) {
				all.CopyingFrom[string(p)] = true
			}
		}
	}
	return all
}

// holders returns the supervisors from which a state can be copied or recovered, some of them more than once.
func holders(c replica.Config) []replica.Peer {
	peers := append(slices.Concat(c.Copies...), c.Owner)
	if !c.Opened {
		peers = append(slices.Concat(peers, slices.Concat(c.Sources...)), c.Former)
	}
	return peers
}
