// SPDX-License-Identifier: Apache-2.0

// This file states the rule that every decision on a record obeys: no shard is left with fewer complete copies than it had, or than are
// configured, whichever is less. The primary counts as a copy. Only a failure or an operator's removal may take one away. A host that
// blocks commits has failed.
//
// The decisions do not use this file, so that it checks them independently. Nimbus checks each record that it stores, and so do the
// simulators.

package replica

import (
	"fmt"
	"slices"
)

// SafetyBreach is the message that Nimbus logs if CheckSafety returns an error.
const SafetyBreach = "a keyed state has lost a complete copy without a failure, and is less safe until its replicas are rebuilt"

// CheckSafety returns an error if a decision has given up a copy of a shard without need. The record next must keep as many complete copies
// of each shard as were working under w, or the configured number if that is lower. v and reports are the inputs from which the decision
// has made next out of w.
func (w SetRecord) CheckSafety(next SetRecord, v View, reports []Report) error {
	if !w.Exists() || len(v.Claims) > 0 || slices.ContainsFunc(reports, func(r Report) bool { return r.Gone || r.Keep != "" }) {
		// The check does not apply to a new state, to an operator's removal or choice of data, or while supervisors claim other data.
		return nil
	}
	for shard := range int(w.Def.Shards) {
		had := countWorking(w.Config.completeHosts(shard), shard, v.Live, reports)
		has := len(next.Config.plannedHosts(shard))
		if next.Config.Begun != w.Config.Begun {
			has = 0
		}
		if has < min(had, 1+next.Copies) {
			return fmt.Errorf("shard %d had %d complete copies and is left with %d", shard, had, has)
		}
	}
	return nil
}

// FewestReplicas returns the lowest number of complete copies, including the primary's, that any shard has on working supervisors. The
// result is at most the configured number of copies.
func (w SetRecord) FewestReplicas(live []Candidate) int {
	fewest := 1 + w.Copies
	for shard := range int(w.Def.Shards) {
		fewest = min(fewest, countWorking(w.Config.completeHosts(shard), shard, live, nil))
	}
	return fewest
}

// plannedHosts returns the primary and the hosts in Copies, which are the supervisors that have a shard once the record is Opened.
func (c Config) plannedHosts(shard int) []Peer {
	if c.Owner == "" {
		return nil
	}
	all := []Peer{c.Owner}
	if shard < len(c.Copies) {
		all = append(all, c.Copies[shard]...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// completeHosts returns the primary and the hosts in Copies that have all of a shard now. It leaves out a primary that has lost the state,
// and during a recovery every supervisor that is not a source.
func (c Config) completeHosts(shard int) []Peer {
	return slices.DeleteFunc(c.plannedHosts(shard), func(p Peer) bool {
		if c.Opened {
			return c.Lost && p == c.Owner
		}
		return !slices.Contains(ofShard(c.Sources, shard), p)
	})
}

// countWorking counts the hosts of a shard that are alive, neither suspect nor blocking, and not shown by a report to have failed.
func countWorking(hosts []Peer, shard int, live []Candidate, reports []Report) (count int) {
	for _, p := range hosts {
		s := Site{Live: live}
		failed := slices.ContainsFunc(reports, func(r Report) bool { return r.showsFailureOf(p, shard) })
		if s.works(p) && !s.isOut(p) && !failed {
			count++
		}
	}
	return count
}

// showsFailureOf reports whether a report says that a supervisor's copy of a shard is unusable, or refuses changes.
func (r Report) showsFailureOf(p Peer, shard int) bool {
	hasLost := r.Lost || r.Outdated
	if r.From == p && hasLost {
		return true
	}
	return slices.Contains(r.Unsound[shard], p) || slices.Contains(r.dispensable(), p)
}
