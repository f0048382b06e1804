// SPDX-License-Identifier: Apache-2.0

// This file rebuilds a replica-set record from what the holders of a state report, and resolves conflicts between histories.
//
// A primary stores a record before it acknowledges a change under it, and a replica host stores it before it accepts a change under it. The
// newest record among the holders that report is therefore one under which their data is consistent, and the usual rules can continue from
// it. If an absent holder had advanced further, the rebuilt record does not cover its stamp, and its data shows up as a conflict when it
// returns.

package replica

import (
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

// These values can stand in Report.Keep instead of the name of a holder.
const (
	// KeepCurrent chooses the history that the record names.
	KeepCurrent = "current"
	// KeepNone discards all claimed data of a task that has no record, so that its state can begin empty.
	KeepNone = "none"
)

// Claim reports what a holder has of a state that the record in the cluster state does not account for.
type Claim struct {
	Def  stateapi.Definition `json:"def"`
	From Peer                `json:"from"`
	// Site is set if the data is a replica in another site's gateway.
	Site  string `json:"site,omitempty"`
	Stamp Stamp  `json:"stamp"`
	// Record is the last one that the holder acted on. It is nil for data without an identity and for other sites.
	Record *SetRecord `json:"record,omitempty"`

	// Primary reports that the holder has the whole state. The state then has Entries keys, and was last opened at Used (milliseconds since
	// 1970).
	Primary bool   `json:"primary,omitempty"`
	Entries uint64 `json:"entries,omitempty"`
	Used    int64  `json:"used,omitempty"`
	// Replica reports that it has replicas of shards.
	Replica bool `json:"replica,omitempty"`
	// Epoch is the newest that the data has seen, and Last is the number of its newest change.
	Epoch uint64 `json:"epoch,omitempty"`
	Last  uint64 `json:"last,omitempty"`
	// Since is when the holder noticed, in milliseconds since 1970.
	Since int64 `json:"since,omitempty"`
}

// HasData is false for a holder that only remembers a record.
func (c Claim) HasData() bool { return c.Primary || c.Replica }

func (c Claim) history() History {
	if c.Record != nil {
		return c.Record.Config.fullHistory()
	}
	return upTo(c.Stamp)
}

// Accounts reports whether the record has settled a claim. A replica in another site does not block a state that has yet to begin, because
// that state will fetch it.
func (rec SetRecord) Accounts(c Claim) bool {
	return rec.Classify(c.Stamp) != Unaccounted || c.Site != "" && (!rec.Exists() || rec.Fetch != "" || rec.Fetched == c.Stamp)
}

// Rivals returns the claims on data that the record does not account for.
func (rec SetRecord) Rivals(claims []Claim) []Claim {
	return slices.DeleteFunc(slices.Clone(claims), func(c Claim) bool { return !c.HasData() || rec.Accounts(c) })
}

// rebuilt replaces a missing or outdated record with the newest one that accounts for all claimed data. Without such a record it changes
// nothing, and the claims stay a conflict.
func (rec SetRecord) rebuilt(v View) SetRecord {
	rivals := slices.DeleteFunc(rec.Rivals(v.Claims), func(c Claim) bool { return c.Site != "" })
	if !rec.Exists() && len(rivals) == 0 {
		return rec
	}
	base, ok := newestRecord(v.Claims, func(r SetRecord) bool {
		return rec.Classify(r.Config.Stamp()) == Unaccounted && (!rec.Exists() || r.Supersedes(rec)) && len(r.Rivals(rivals)) == 0
	})
	primaries := slices.DeleteFunc(slices.Clone(rivals), func(c Claim) bool { return !c.Primary })
	if !ok && !rec.Exists() && len(primaries) == 1 {
		p := primaries[0]
		base = recordOf(p, rivals)
		ok = base.usable() && !slices.ContainsFunc(rivals, func(c Claim) bool { return c.Stamp.History != 0 || c.Last > p.Last })
	}
	if !ok {
		return rec
	}
	return rec.replacedBy(base, v)
}

// newestRecord finds the newest of the claimed records that fit.
func newestRecord(claims []Claim, fits func(SetRecord) bool) (newest SetRecord, ok bool) {
	for _, c := range claims {
		r := c.Record
		if r == nil || !r.usable() {
			continue
		}
		if (!ok || r.Config.Stamp().Compare(newest.Config.Stamp()) > 0) && fits(*r) && r.current(claims) {
			newest, ok = *r, true
		}
	}
	return newest, ok
}

// usable reports whether a record that comes from a claim can be that of a state.
func (rec SetRecord) usable() bool {
	return rec.Exists() && rec.Def.Shards > 0 && rec.Def.Shards <= MaxShards
}

// current reports whether the record's lists can be trusted. A primary of a release without identities sends no records, so its replicas
// may be ahead of the record that their hosts have stored.
func (rec SetRecord) current(claims []Claim) bool {
	ahead := slices.ContainsFunc(claims, func(c Claim) bool {
		return c.Replica && c.Epoch > rec.Config.Epoch && rec.Classify(c.Stamp) == Covered
	})
	return !ahead || slices.ContainsFunc(claims, func(c Claim) bool { return c.Primary && c.From == rec.Config.Owner })
}

// recordOf makes a record for a primary that has stored none.
func recordOf(primary Claim, claims []Claim) SetRecord {
	c := Config{Epoch: 1, Begun: 1, Owner: primary.From, Opened: true}
	for _, claim := range claims {
		c.Epoch = max(c.Epoch, claim.Epoch, claim.Stamp.Step/2)
	}
	return SetRecord{Def: primary.Def, Config: c}
}

// replacedBy continues from a claimed record, in an epoch that no holder has seen. A migration that was in progress is abandoned.
func (rec SetRecord) replacedBy(base SetRecord, v View) SetRecord {
	next := base.discarding(rec.Discarded...)
	next.Copies, next.Data = rec.Copies, rec.Data
	next.Config = base.Config.sized(int(base.Def.Shards))
	next.Config.Epoch = max(rec.newestEpoch(v), base.Config.Epoch) + 1
	next.Config.Heir = MigrationTarget{}
	next.Config.Unwritten = false // A holder's record may be older than its data.
	return next.labelled(base, v)
}

func (rec SetRecord) newestEpoch(v View) uint64 {
	epoch := max(rec.Config.Epoch, v.After)
	for _, c := range v.Claims {
		epoch = max(epoch, c.Epoch, c.Stamp.Step/2)
	}
	return epoch
}

// continues reports whether the record is still of the history that an operator saw. The zero stamp stands for no record.
func (rec SetRecord) continues(seen Stamp) bool {
	if seen == (Stamp{}) || !rec.Exists() {
		return seen == Stamp{} && !rec.Exists()
	}
	return rec.Classify(seen) == Covered
}

// resolved keeps the history that an operator chose, and discards the others. It changes nothing if that history cannot be used.
func (rec SetRecord) resolved(v View, keep Peer) SetRecord {
	rivals := rec.Rivals(v.Claims)
	i := slices.IndexFunc(rivals, func(c Claim) bool { return c.From == keep })
	var next SetRecord
	switch {
	case keep == KeepNone && !rec.Exists():
		next = rec
	case len(rivals) == 0, i < 0 && (keep != KeepCurrent || !rec.Exists()):
		return rec
	// The operator keeps the current history.
	case i < 0:
		next = rec
		next.Config.Epoch = rec.newestEpoch(v) + 1
		next = next.labelled(rec, v)
	// The operator keeps the replica in another site, from which a new history is filled.
	case rivals[i].Site != "":
		next = SetRecord{Def: rec.Def, Copies: rec.Copies, Data: rec.Data, Discarded: rec.Discarded, Fetch: rivals[i].Site, Fetched: rivals[i].Stamp}
		next.Config = First(next.site(View{Live: v.Live}), rec.newestEpoch(v), rec.Config.Owner)
		next = next.labelled(SetRecord{}, v)
	default:
		base, ok := RecordFor(rivals[i], rivals)
		if !ok {
			return rec
		}
		next = rec.replacedBy(base, v)
	}
	if i >= 0 && rec.Exists() {
		next = next.discarding(rec.Config.fullHistory())
	}
	return next.discardingClaims(rivals)
}

// RecordFor finds the record under which the history of a supervisor's claim can continue. There is none for replicas without an identity
// whose primary is absent, because nothing shows whether their shards belong together.
func RecordFor(chosen Claim, claims []Claim) (SetRecord, bool) {
	if chosen.Record == nil {
		w := recordOf(chosen, claims)
		return w, chosen.Primary && w.usable()
	}
	return newestRecord(claims, func(r SetRecord) bool {
		return r.Config.History.ID == chosen.Stamp.History && r.Classify(chosen.Stamp) == Covered
	})
}

// discardingClaims discards the claimed data that the record does not account for.
func (rec SetRecord) discardingClaims(claims []Claim) SetRecord {
	rivals := rec.Rivals(claims)
	slices.SortFunc(rivals, func(a, b Claim) int { return b.Stamp.Compare(a.Stamp) }) // the newest of a history covers the others
	for _, c := range rivals {
		if !rec.Accounts(c) {
			rec = rec.discarding(c.history())
		}
	}
	return rec
}

// withoutRivals marks the holders of other histories as unable to take replicas of this one.
func (v View) withoutRivals(rivals []Claim) View {
	v.disputed = len(rivals) > 0
	if v.disputed {
		v.Live = slices.Clone(v.Live)
		for i, c := range v.Live {
			v.Live[i].Rival = slices.ContainsFunc(rivals, func(r Claim) bool { return r.From == c.Peer })
			v.Live[i].Full = c.Full || v.Live[i].Rival
		}
	}
	return v
}
