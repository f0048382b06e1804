// SPDX-License-Identifier: Apache-2.0

// This file defines the replica-set record, and the reports and the view from which Nimbus decides on the next record.

package replica

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

// SetRecord is the replica-set record of one task's state. Only Nimbus writes it.
type SetRecord struct {
	Def    stateapi.Definition `json:"def"`
	Copies int                 `json:"copies"`         // the wanted number of replicas of each shard
	Data   int                 `json:"data,omitempty"` // the wanted k of the erasure code; 0 means full replicas
	// Config names the primary and the replica hosts. Its Epoch is 0 if there is no state, and its Owner is empty if the state was removed.
	Config Config `json:"config"`
	// Missing lists the unreachable supervisors for which the task is waiting, because some shard cannot be recovered without them.
	Missing []Peer `json:"missing,omitempty"`
	// Holdings says what the running supervisors have of the state while it waits for the supervisors in Missing; see holding.go.
	Holdings []Holding `json:"holdings,omitempty"`
	// Bolt is the component to which the state belongs, for a state whose name has a slash and so does not identify the component by
	// itself. It is empty for other states, and until the topology has run.
	Bolt string `json:"bolt,omitempty"`
	// Routing describes how the bolt's input was grouped when the state was last used, so that Nimbus can notice that a new grouping would
	// send keys to other tasks. Only Nimbus reads it.
	Routing string `json:"routing,omitempty"`
	// Basis describes what else the state was built from, so that Nimbus can refuse a version that it does not fit. Only Nimbus reads it.
	Basis string `json:"basis,omitempty"`
	// Regional is set if the state was last used by a regional component, and so has only the tuples of this site.
	Regional bool `json:"regional,omitempty"`
	// UsedSince is the time, in seconds, in the id of the first topology version that has run with this data. It is 0 until a version has
	// run with the data, which is also the case after an import or after a lost record was rebuilt. Only Nimbus reads it, to decide where a
	// Kafka spout continues.
	UsedSince int64 `json:"usedSince,omitempty"`
	// Orphaned is set from the rebuilding of a lost record until a topology of that name runs again. The state does not expire meanwhile.
	Orphaned bool `json:"orphaned,omitempty"`
	// Came identifies the last arrival of the task from another site, and is set once all keys of that arrival have been imported into the
	// state. The other site may then give up its copies of the state.
	Came string `json:"came,omitempty"`
	// Left names the site to which the task has gone with its state. The data in this site is then out of date.
	Left string `json:"left,omitempty"`
	// Discarded lists the histories of this task that were explicitly removed. Any supervisor may delete its data of these histories.
	Discarded []History `json:"discarded,omitempty"`
	// Fetch names a site whose gateway may hold a replica of this state. Clients cannot use the state until it has been filled from that
	// site.
	Fetch string `json:"fetch,omitempty"`
	// Fetched is the stamp of the remote replica from which the state was filled, and which the state may therefore overwrite. While Fetch
	// is set, Fetched is the stamp of the remote replica that an operator has chosen, if any.
	Fetched Stamp `json:"fetched,omitzero"`
	// Starts lists the latest openings of the state by primaries that replicate it to another site, oldest first. They show whether the
	// state has lost changes that the other site's replica still has; see start.go.
	Starts []Start `json:"starts,omitempty"`
	// Gaps lists the periods whose acknowledged input the state may lack; see gap.go.
	Gaps []InputGap `json:"gaps,omitempty"`
}

// Same reports whether two records of one task are equivalent, so that a decision has changed nothing. It need not compare the lists of
// hosts, because a change of hosts raises the epoch or sets Opened.
func (w SetRecord) Same(o SetRecord) bool {
	return w.Def == o.Def && w.Bolt == o.Bolt && w.Routing == o.Routing && w.Basis == o.Basis && w.Copies == o.Copies && w.Data == o.Data &&
		w.Config.Epoch == o.Config.Epoch && w.Config.Opened == o.Config.Opened && w.Orphaned == o.Orphaned && w.Regional == o.Regional &&
		w.UsedSince == o.UsedSince && w.Came == o.Came && w.Left == o.Left && w.Fetch == o.Fetch && slices.Equal(w.Missing, o.Missing) &&
		slices.Equal(w.Starts, o.Starts) && slices.EqualFunc(w.Discarded, o.Discarded, History.equal) &&
		slices.EqualFunc(w.Holdings, o.Holdings, Holding.Equal) && slices.Equal(w.Gaps, o.Gaps)
}

// Report is a message to Nimbus about one state. It comes from the primary, from a supervisor that is to become the primary, from a
// replica host, or from an operator.
type Report struct {
	Def      stateapi.Definition `json:"def"`
	From     Peer                `json:"from"`
	Epoch    uint64              `json:"epoch"`              // the newest epoch that the sender has seen, or 0
	Wanted   bool                `json:"wanted,omitempty"`   // a client on the sender has asked for the state
	HasState bool                `json:"hasState,omitempty"` // the primary of this epoch has the state on its disk
	InMemory bool                `json:"inMemory,omitempty"` // the primary of this epoch has recovered the state, and is writing it to its disk
	Loading  bool                `json:"loading,omitempty"`  // set with InMemory if the recovered state's keys are still arriving
	Ready    map[int][]Peer      `json:"ready,omitempty"`    // the learners that are in sync, by shard
	Unsound  map[int][]Peer      `json:"unsound,omitempty"`  // the sources in which a recovery found damage, by shard
	Recoded  bool                `json:"recoded,omitempty"`  // all replicas use this epoch's erasure code
	Newer    uint64              `json:"newer,omitempty"`    // an epoch that a replica has seen; the primary asks for a higher epoch
	Lost     bool                `json:"lost,omitempty"`     // the primary's disk has lost the state
	Outdated bool                `json:"outdated,omitempty"` // the sender's data is known to lack changes that the sender has confirmed
	Without  []Peer              `json:"without,omitempty"`  // the primary asks to commit without these replica hosts
	Unnamed  []int               `json:"unnamed,omitempty"`  // the shards of the sender's complete replicas that the record does not name
	Gone     bool                `json:"gone,omitempty"`     // the state is to be removed from all supervisors
	Expired  bool                `json:"expired,omitempty"`  // set with Gone to remove the state only if Nimbus finds it unused
	Came     string              `json:"came,omitempty"`     // the task's arrival from another site whose keys the primary has imported
	Fetched  *Stamp              `json:"fetched,omitempty"`  // the replica that the primary has imported from the site in SetRecord.Fetch
	Keep     Peer                `json:"keep,omitempty"`     // an operator's choice of data: a claim's sender, KeepCurrent, KeepNone or KeepStale
	Start    Start               `json:"start,omitzero"`     // an opening of the state, to be added to SetRecord.Starts
	Seen     Stamp               `json:"seen,omitzero"`      // set with Keep, Gap or Accepts: the stamp of the record that the sender saw
	Gap      *InputGap           `json:"gap,omitempty"`      // a gap that the sender has found
	Accepts  int64               `json:"accepts,omitempty"`  // an operator accepts the gaps that had ended by this time

	Heir MigrationTarget `json:"heir,omitzero"` // the sender's progress as a migration target

	Holding *Holding `json:"holding,omitempty"` // the sender's data of a state that is unavailable

	Succession *Succession `json:"succession,omitempty"` // the request to drop full hosts, as gust 0.4.0 and 0.5.0 send it for Without
}

// Succession is how a primary of gust 0.4.0 or 0.5.0 asks to commit without full hosts. It lists, by shard, the replica hosts that refuse
// the change in progress, and the learners that have the change.
type Succession struct {
	Behind     map[int][]Peer `json:"behind"`
	Successors map[int][]Peer `json:"successors"`
}

// dispensable returns the replica hosts without which the primary asks to commit, whichever release has sent the report.
func (r Report) dispensable() []Peer {
	if r.Succession == nil {
		return r.Without
	}
	return slices.Concat(slices.Collect(maps.Values(r.Succession.Behind))...)
}

// View is what Nimbus knows about a task and its site when it decides.
type View struct {
	Live   []Candidate // the supervisors that Nimbus considers alive
	Home   Peer        // the supervisor to which the task is assigned, or ""
	Copies int         // the wanted number of replicas of each shard
	Data   int         // the wanted k of the erasure code; 0 means full replicas
	After  uint64      // the newest epoch of any removed state; a new state begins in a higher epoch
	Heir   Peer        // the target of the task's announced migration, or ""

	Term   uint64  // Nimbus's current term; with 0, records get no history ID
	Mixed  bool    // a live peer runs a release that writes data without a history ID
	Claims []Claim // the claims on this task
	Fetch  string  // the site whose remote replica fills the state if the state begins now, or ""

	// StandIn is set if no task uses the state, and Home is instead a supervisor that Nimbus has chosen. The state moves there only
	// if it can be recovered there.
	StandIn bool

	disputed bool // a supervisor claims a history that the record does not account for
}

// Equal reports whether two views agree in the fields whose change calls for a new decision on the record.
func (v View) Equal(o View) bool {
	return v.Home == o.Home && v.StandIn == o.StandIn && v.Heir == o.Heir && v.Copies == o.Copies && v.Data == o.Data && v.Term == o.Term &&
		slices.Equal(v.Live, o.Live) &&
		slices.EqualFunc(v.Claims, o.Claims, func(a, b Claim) bool {
			return a.From == b.From && a.Stamp == b.Stamp && a.HasData() == b.HasData()
		})
}

// Concerns returns the supervisors to notify when this record replaces old: the primary and the migration target of both records, and the
// supervisors that are to say which data they have.
func (w SetRecord) Concerns(old SetRecord) []Peer {
	var all []Peer
	roles := []Peer{w.Config.Owner, old.Config.Owner, w.Config.Heir.Peer, old.Config.Heir.Peer}
	for _, p := range slices.Concat(roles, w.PendingHolders()) {
		if p != "" && !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}

// Peers returns all supervisors that the configuration names, sorted, except for the supervisors that have only stale data and the sources of
// a recovery that has ended.
func (c Config) Peers() []Peer {
	all := []Peer{c.Owner, c.excludedHost()}
	if !c.Opened {
		all = append(all, slices.Concat(c.Sources...)...)
	}
	for _, lists := range [][][]Peer{c.Copies, c.Eligible, c.Joining, c.Learners} {
		all = append(all, slices.Concat(lists...)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
