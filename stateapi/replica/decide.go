// SPDX-License-Identifier: Apache-2.0

// This file has the decision by which Nimbus derives the next replica-set record of a state.

package replica

import (
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

// Decide returns the next record, given Nimbus's view and the reports that have arrived since the last decision. It returns the same record
// if nothing changes.
//
// It first rebuilds a lost or outdated record from the holders' claims, and applies an operator's choice between histories. It then applies
// the other reports, follows the assignment and the live supervisors, and enters the result in the record's history.
func (rec SetRecord) Decide(v View, reports []Report) SetRecord {
	rec.Copies, rec.Data = v.Copies, v.Data
	rec = rec.rebuilt(v)
	for _, r := range reports {
		if r.Keep != "" && rec.continues(r.Seen) {
			rec = rec.resolved(v, r.Keep)
		}
	}
	return rec.advanced(v.withoutRivals(rec.Rivals(v.Claims)), reports).labelled(rec, v)
}

// advanced applies the reports, and lets the primary and the replicas follow the task and the supervisors.
func (rec SetRecord) advanced(v View, reports []Report) SetRecord {
	for _, r := range reports {
		if r.Wanted && v.Home == "" {
			v.Home = r.From // the task has no known assignment, so only the sender can be meant
		}
	}
	if v.Home == "" && (Site{Live: v.Live}).alive(rec.Config.Next) {
		v.Home = rec.Config.Next // A move that has begun ends, although the report that asked for it was answered.
	}
	if rec.site(v).isLegacy(rec.Config.Owner) {
		rec.Config = rec.Config.written()
	}
	for _, r := range reports {
		rec = rec.applyReport(v, r)
		if rec.Config.showsData(r) {
			rec.Config = rec.Config.written()
		}
	}
	rec.Missing = nil
	if rec.Config.Epoch == 0 || rec.Config.Owner == "" {
		return rec
	}
	if next, ok := rec.Config.revertToFormer(rec.site(v), v.Home, nil); ok {
		rec.Config = next
	}
	rec.Config = rec.Config.advanceMigration(v)
	s := rec.site(v)
	rec.Config = rec.Config.withNext(s, v.Home, rec.Copies)
	if s.alive(rec.Config.Owner) {
		if next, ok := rec.Config.Repair(s); ok {
			rec.Config = next
		}
		rec.Config = rec.Config.withoutLostSources(s)
	}
	if rec.Config.needsRecoveryAt(v.Home) && !rec.Config.preparesMove(s) {
		rec = rec.move(s, v)
	}
	rec.Missing = rec.missing(s, v.Home)
	return rec
}

// site returns the input for placing this task's replicas.
func (rec SetRecord) site(v View) Site {
	s := Site{Task: rec.Def.Key(), Shards: int(rec.Def.Shards), Copies: rec.Copies, Data: rec.Data, Live: v.Live}
	if rec.Config.needsRecoveryAt(v.Home) {
		s.Copies = max(s.Copies, 1) // the state needs a replica to reach the task's supervisor
	}
	return s
}

// applyReport applies one report. Apart from removals and a migration target's reports, it ignores those that do not come from the primary
// in the current epoch.
func (rec SetRecord) applyReport(v View, r Report) SetRecord {
	c := rec.Config
	if c.Epoch == 0 || c.Owner == "" {
		if r.Wanted && !v.disputed && r.From == v.Home && r.Def.Shards > 0 && r.Def.Shards <= MaxShards {
			rec.Def = r.Def
			rec = rec.withNewHistory(rec.site(View{Live: v.Live}), v, r.From)
		}
		return rec
	}
	next, ok := c, false
	switch {
	case r.Gone && r.Epoch == c.Epoch && r.From != c.Owner && v.Fetch != "" && v.Home != "" && len(rec.Missing) > 0:
		return rec.withNewHistory(rec.site(v), v, v.Home) // an operator gives up the lost supervisors, but not the replica in the standby site
	case r.Gone:
		if rec.Fetched != (Stamp{}) {
			rec = rec.discarding(upTo(rec.Fetched))
		}
		rec = rec.discarding(c.fullHistory())
		next, ok = Config{Epoch: c.Epoch + 1}, true
	case r.Heir.Stage == Complete && c.wouldReplace(rec.site(v), r.From): // The target repeats its report.
	case r.Heir.Stage == Complete && c.lacksRoomToMove(rec.site(v), r.From):
	case r.Heir.Stage == Complete && !rec.site(v).alive(r.From) && rec.site(v).works(c.Owner): // The source would give up its copy for a lost one.
	case r.Heir.Stage != 0:
		next, ok = c.applyMigrationReport(r.From, r.Heir)
	case r.Epoch != c.Epoch || r.From != c.Owner: // the report is out of date
	case (r.Came != "" || r.Fetched != nil) && c.Opened:
		if r.bringsKeys() && c.awaitsReplicas(rec.Copies) { // The other site gives up its copies once the arrival is recorded.
			return rec
		}
		return rec.filled(r)
	case r.HasState:
		next, ok = c.HasState(r.Epoch)
	case r.InMemory:
		next, ok = c.serve(rec.site(v), r.Loading)
	case r.Newer > c.Epoch:
		next.Epoch, ok = r.Newer+1, true
	case r.Recoded:
		next, ok = c.Recoded(r.Epoch)
	case r.Lost && rec.Def.Encoder == stateapi.DataflowEncoder && !c.Unwritten && !c.hasReplicas() && v.Fetch == "":
		next, ok = c.withLoss()
	case r.Lost:
		s := rec.site(v)
		if next, ok = c.Succeed(s, r.From); !ok && !c.hasReplicas() && !v.disputed {
			rec = rec.withNewHistory(s, v, r.From) // no supervisor of this site has the state, or ever will
			// Another attempt at the migration would end the first epoch before the primary has opened the state.
			rec.Config.Heir = c.Heir.failed("the source has lost the state")
			return rec
		}
	case len(r.Unsound) > 0:
		next, ok = c.revertToFormer(rec.site(v), v.Home, r.Unsound)
	case r.Succession != nil:
		next, ok = c.withSuccessors(rec.site(v), *r.Succession)
	case len(r.Ready) > 0:
		next, ok = c.Reported(r.From, r.Ready)
	}
	if ok {
		rec.Config = next
	}
	return rec
}

// withNewHistory starts an empty state. That does not discard an earlier history: if its data turns up again, it is a conflict.
func (rec SetRecord) withNewHistory(s Site, v View, primary Peer) SetRecord {
	rec.Config = First(s, rec.newestEpoch(v), primary)
	rec.Config.Unwritten = rec.Def.Encoder == stateapi.DataflowEncoder && !s.isLegacy(primary)
	rec.Fetch, rec.Fetched = v.Fetch, Stamp{}
	return rec
}

// bringsKeys reports whether the primary has filled the state from another site. It repeats that report until it is recorded.
func (r Report) bringsKeys() bool { return r.Came != "" || r.Fetched != nil && *r.Fetched != Stamp{} }

// filled notes that the state has all keys that came from another site. The epoch rises, so that the holders store the note.
func (rec SetRecord) filled(r Report) SetRecord {
	if r.Came != "" {
		rec.Came = r.Came
	}
	if r.Fetched != nil {
		rec.Fetched = *r.Fetched
	}
	rec.Fetch = ""
	rec.Config.Epoch++
	return rec
}

// WithLeft notes the site to which the task has gone. The epoch rises where that costs no recovery, so that the holders store the note.
func (rec SetRecord) WithLeft(site string, v View) SetRecord {
	next := rec
	next.Left = site
	if site != rec.Left && rec.Config.Opened {
		next.Config.Epoch++
	}
	return next.labelled(rec, v)
}

// hasReplicas reports whether any shard has a replica that a recovery could use.
func (c Config) hasReplicas() bool {
	return slices.ContainsFunc(c.sources(), func(peers []Peer) bool { return len(peers) > 0 })
}

// move makes the task's supervisor the primary, if the state can be recovered there. A state that was configured without replicas and has
// lost its primary begins empty, as Redundancy.Warning told its submitter. That of a dataflow waits, because the job would take the
// loss of all its states for a first start and repeat its output.
func (rec SetRecord) move(s Site, v View) SetRecord {
	next, ok := rec.Config.Succeed(s, v.Home)
	if !ok && rec.Copies == 0 && !rec.Config.hasReplicas() && !s.alive(rec.Config.Owner) && !v.disputed && !v.StandIn && rec.Def.Encoder != stateapi.DataflowEncoder {
		return rec.withNewHistory(s, v, v.Home)
	}
	if ok {
		rec.Config = next
	}
	return rec
}

// missing lists the unreachable supervisors that have data which the task needs.
func (rec SetRecord) missing(s Site, home Peer) []Peer {
	c := rec.Config
	var unreachable []Peer
	switch {
	case c.Lost:
		return []Peer{c.Owner}
	case c.Opened && (home == "" || home == c.Owner || s.alive(c.Owner)):
		return nil // the state is where the task is, or gets there once its replicas are made
	case c.Opened:
		unreachable = append(unreachable, c.Owner)
	}
	for _, peers := range c.sources() {
		if !c.enough(s, peers) {
			unreachable = append(unreachable, slices.DeleteFunc(slices.Clone(peers), s.alive)...)
		}
	}
	if len(unreachable) > 0 && c.Former != "" {
		unreachable = append(unreachable, c.Former)
	}
	slices.Sort(unreachable)
	return slices.Compact(unreachable)
}

// sources returns, by shard, the replica hosts that have every acknowledged change.
func (c Config) sources() [][]Peer {
	if c.Opened {
		return c.Copies
	}
	return c.Sources
}
