// SPDX-License-Identifier: Apache-2.0

// This file compares a peer's view with this site's records, and derives the steps that bring this site up to date.

package multisite

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/thrift/storm"
)

// View is what one site reports to one peer. The maps are by topology id.
type View struct {
	// Offered has the order of each topology whose home is the reporting site and of which the peer is a member. A topology that is missing
	// has ended.
	Offered map[string]Order `json:"offered,omitempty"`
	// Revisions has the revision of each offered topology, unless it is 0. The peer fetches the blobs and credentials again when it rises.
	Revisions map[string]int64 `json:"revisions,omitempty"`
	// Replaced lists the ids of the earlier versions whose buffered tuples the offered topologies take over, so that the peer keeps these
	// buffers when it kills an earlier version.
	Replaced []string `json:"replaced,omitempty"`
	// Upcoming lists the ids of the next versions of this home's topologies, whose files the peer is to fetch ahead of an update. Staged
	// lists the peer's next versions whose files this site has fetched.
	Upcoming []string `json:"upcoming,omitempty"`
	Staged   []string `json:"staged,omitempty"`
	// Held has this site's current order for each of the peer's topologies that it has admitted. Refused has the reason for each topology
	// that this site has refused.
	Held    map[string]Order  `json:"held,omitempty"`
	Refused map[string]string `json:"refused,omitempty"`
	// Drained tells the home that this site's workers have finished their tuples for an update. For each admitted topology that is drained,
	// it has the number of the order that asked for the draining (Record.Drained).
	Drained map[string]int64 `json:"drained,omitempty"`
	// Inheriting lists the admitted topologies for which this site can pass buffers and keyed states on to a next version
	// (Record.Inherits).
	Inheriting []string `json:"inheriting,omitempty"`
	// Troubles says, for each admitted topology whose new version is unhealthy in this site, what is wrong (Record.Trouble).
	Troubles map[string]Trouble `json:"troubles,omitempty"`
	// These maps have an entry for each topology of which both sites are members. Placements has the reporting site's placement, Flows its
	// traffic, Keyed the components that have keyed state there, and Keeping the status of its replication between sites.
	Placements map[string]Placement `json:"placements,omitempty"`
	Flows      map[string][]Flow    `json:"flows,omitempty"`
	Keyed      map[string][]string  `json:"keyed,omitempty"`
	Keeping    map[string]Keeping   `json:"keeping,omitempty"`
	Terms      Terms                `json:"terms"`
	// Conditions has the reporting site's report on its streams, windows and workers, for each topology of which both sites are members.
	Conditions map[string]Condition `json:"conditions,omitempty"`
	// Holdings lists the reporting site's keyed states and replicas that concern the peer, which checks submits against them (HoldingsFor).
	// An empty list means "none" only if HoldingsKnown is set.
	Holdings      []Holding `json:"holdings,omitempty"`
	HoldingsKnown bool      `json:"holdings_known,omitempty"`
}

// Protocol is the level of multi-site features that this release reports to its peers. The level RegionsProtocol added regional components,
// the settings of Kafka spouts, and the staging of versions.
const (
	RegionsProtocol = 1
	Protocol        = RegionsProtocol
)

// Terms are what a site offers to one peer.
type Terms struct {
	// Protocol is the level of multi-site features that the site's gateway supports. It is 0 if that gateway, or a gateway that has relayed
	// the terms, runs gust 0.5.0 or older.
	Protocol int `json:"protocol,omitempty"`
	// Run means that the site is willing to run the peer's topologies. Standby is the site that takes over its tasks if it fails
	// (gust.site.standby).
	Run     bool   `json:"run"`
	Standby string `json:"standby,omitempty"`
	// Workers is the number of workers that the peer's topologies may use in the site, or 0 for no limit.
	Workers int `json:"workers,omitempty"`
	// Slots is the site's number of free worker slots. It is reported only while the site has a site part without tasks, and knows the
	// number.
	Slots *int `json:"free_slots,omitempty"`
	// Room is the site's free memory and CPU, against which the peer checks a slide. It is nil unless the site schedules by resources and
	// knows both.
	Room *Room `json:"room,omitempty"`
	// Spare is the additional load in cores that the site would take from the peer when sites balance their load. Price is what it asks for
	// each core under their contract.
	Spare float64 `json:"spare_cores"`
	Price float64 `json:"price"`
	// TakeoverSecs is how long the site may be unreachable while a standby gateway replaces the active one. Peers delay its failover by
	// that time. It is 0 in a site with one gateway.
	TakeoverSecs int `json:"takeover_secs,omitempty"`
	// Mirrors means that the site has a standby gateway configured, and runs a release that mirrors the active gateway's disk.
	Mirrors bool `json:"mirrors,omitempty"`
	// Unsynced means that one of the site's gateways is unreachable or behind, and so may have tuples that the active gateway lacks.
	Unsynced bool `json:"unsynced,omitempty"`
}

// ViewFor returns the view that the site here, which stores these records, reports to a peer.
func ViewFor(here, peer string, records []Record) View {
	v := View{Offered: map[string]Order{}, Held: map[string]Order{}, Placements: map[string]Placement{}, Keyed: map[string][]string{}}
	v.Revisions = map[string]int64{}
	for _, s := range records {
		if s.Plan.Placement.Has(peer) && !s.Ended {
			v.Placements[s.ID], v.Keyed[s.ID] = s.Plan.Placement, s.Keyed[here]
		}
		if s.Upcoming.Includes(peer) {
			v.Upcoming = append(v.Upcoming, s.Upcoming.ID)
		}
		switch {
		case s.Home == peer:
			v.Held[s.ID] = s.Order
			if s.Inherits {
				v.Inheriting = append(v.Inheriting, s.ID)
			}
			if s.Drained != 0 && v.Drained == nil {
				v.Drained = map[string]int64{}
			}
			if s.Drained != 0 {
				v.Drained[s.ID] = s.Drained
			}
			if s.Trouble.Why != "" && v.Troubles == nil {
				v.Troubles = map[string]Trouble{}
			}
			if s.Trouble.Why != "" {
				v.Troubles[s.ID] = s.Trouble
			}
		case s.Home == here && s.Plan.Placement.Has(peer):
			v.Offered[s.ID] = s.Order
			v.Replaced = append(v.Replaced, s.Succession.IDs()...)
			if s.Revision != 0 {
				v.Revisions[s.ID] = s.Revision
			}
		}
	}
	return v
}

// Verb is what a Step does.
type Verb string

// These are the verbs of steps.
const (
	Admit  Verb = "admit"  // fetch the site part and run it
	Renew  Verb = "renew"  // fetch the blobs and credentials that have changed
	Stage  Verb = "stage"  // fetch the files of a topology's next version ahead of the update
	Obey   Verb = "obey"   // adopt the peer's order, such as a kill or a deactivation
	Follow Verb = "follow" // adopt the peer's newer placement
	Note   Verb = "note"   // remember which components have keyed state at the peer
	Place  Verb = "place"  // store the home's next automatic placement (Record.Next); no peer is involved
	Forget Verb = "forget" // delete the record of a site part that has ended

	RecordNotice Verb = "record" // add Step.Notice to the site's events; no peer or topology is involved
)

// Notice is an event that a gateway asks its Nimbus to record.
type Notice struct {
	// Kind is a cluster.EventKind.
	Kind string `json:"kind"`
	Host string `json:"host"`
	Why  string `json:"why"`
}

// Step is a change that a site makes because of the view of Peer.
type Step struct {
	Do    Verb   `json:"do"`
	Peer  string `json:"peer"`
	ID    string `json:"id"`
	Order Order  `json:"order"`
	// Placement is the peer's placement in a Follow step, and the home's next placement in a Place step.
	Placement Placement `json:"placement,omitzero"`
	// Keyed is set in a Note step, and lists the components that have keyed state at the peer.
	Keyed []string `json:"keyed,omitempty"`
	// Notice is the event that a RecordNotice step adds to the site's events.
	Notice Notice `json:"notice,omitzero"`
}

// Reconcile returns the steps that the site here must take because of a peer's view. mayGiveOrders says whether that peer may give orders for
// topologies whose home is here.
func Reconcile(here, peer string, records []Record, theirs View, mayGiveOrders bool) []Step {
	var steps []Step
	step := func(do Verb, id string, o Order) { steps = append(steps, Step{Do: do, Peer: peer, ID: id, Order: o}) }
	fresh, ours := maps.Clone(theirs.Offered), ViewFor(here, peer, records).Offered
	for _, s := range records {
		delete(fresh, s.ID)
		if _, ok := s.Follow(here, peer, theirs.Placements[s.ID]); ok {
			steps = append(steps, Step{Do: Follow, Peer: peer, ID: s.ID, Placement: theirs.Placements[s.ID]})
		}
		if reported, ok := theirs.Keyed[s.ID]; ok && !s.Ended && s.Plan.Placement.Has(peer) {
			if keyed := s.Plan.Those(func(id string) bool { return slices.Contains(reported, id) }); !slices.Equal(keyed, s.Keyed[peer]) {
				steps = append(steps, Step{Do: Note, Peer: peer, ID: s.ID, Keyed: keyed})
			}
		}
		order, offered := theirs.Offered[s.ID]
		_, member := ours[s.ID]
		// A site part that has ended by its expired lease is forgotten, so that it can be admitted again.
		leaseExpired := order.Kill == nil && s.Order.Site == peer && s.Order.Number == 0
		canForget := !offered || leaseExpired
		switch {
		case member && mayGiveOrders && theirs.Held[s.ID].Site != here && theirs.Held[s.ID].Overrides(s.Order):
			step(Obey, s.ID, theirs.Held[s.ID])
		case s.Home != peer:
		case s.Ended && canForget:
			step(Forget, s.ID, Order{})
		case s.Ended:
		case !offered && s.Order.Kill == nil:
			// The home no longer offers the topology, which means that the topology was removed there. Kill the site part without a wait.
			end := endedFor(peer)
			end.Replaced = slices.Contains(theirs.Replaced, s.ID)
			step(Obey, s.ID, end)
		case offered && order.Overrides(s.Order):
			step(Obey, s.ID, order)
		case s.Order.Kill == nil && theirs.Revisions[s.ID] > s.Revision:
			step(Renew, s.ID, Order{})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(fresh)) {
		if fresh[id].Kill == nil {
			step(Admit, id, Order{})
		}
	}
	return steps
}

// endedFor returns the kill order that a member gives its own site part on behalf of the home, when the lease has expired or the home has
// removed the topology. The order has no number, and the home does not obey it.
func endedFor(home string) Order {
	return Order{Site: home, Kill: &storm.KillOptions{WaitSecs: new(int32)}}
}
