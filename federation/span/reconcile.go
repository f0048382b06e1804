// SPDX-License-Identifier: Apache-2.0

// This file compares two sites' views of the topologies that they share.

package span

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/thrift/storm"
)

// View is what one site tells another, by topology id.
type View struct {
	// Offered are all of its own topologies that the other has a share of: one that is missing has ended.
	Offered map[string]Order `json:"offered,omitempty"`
	// Held are those of the other's that it has admitted, Refused why it has not.
	Held    map[string]Order  `json:"held,omitempty"`
	Refused map[string]string `json:"refused,omitempty"`
}

// ViewFor is what the site here, which has these spans, tells a peer.
func ViewFor(here, peer string, spans []Span) View {
	v := View{Offered: map[string]Order{}, Held: map[string]Order{}}
	for _, s := range spans {
		switch {
		case s.Home == peer:
			v.Held[s.ID] = s.Order
		case s.Home == here && slices.Contains(s.Plan.Sites(), peer):
			v.Offered[s.ID] = s.Order
		}
	}
	return v
}

// Verb is what a Step does.
type Verb string

// The steps.
const (
	Admit  Verb = "admit"  // fetch the share and run it
	Obey   Verb = "obey"   // make the order the own one
	Forget Verb = "forget" // drop the record of a share that has ended
)

// Step is something that a site does on the word of Peer.
type Step struct {
	Do    Verb   `json:"do"`
	Peer  string `json:"peer"`
	ID    string `json:"id"`
	Order Order  `json:"order"`
	// Share, and where its JAR lies in Nimbus's inbox, are added to an Admit by whoever fetched them.
	Share *Share `json:"share,omitempty"`
	Jar   string `json:"jar,omitempty"`
}

// Reconcile says what the site here has to do about a peer's view. steers says whether that peer's orders count for topologies whose home is here.
func Reconcile(here, peer string, spans []Span, theirs View, steers bool) []Step {
	var steps []Step
	step := func(do Verb, id string, o Order) { steps = append(steps, Step{Do: do, Peer: peer, ID: id, Order: o}) }
	fresh, ours := maps.Clone(theirs.Offered), ViewFor(here, peer, spans).Offered
	for _, s := range spans {
		delete(fresh, s.ID)
		order, offered := theirs.Offered[s.ID]
		switch _, member := ours[s.ID]; {
		case member && steers && theirs.Held[s.ID].Overrides(s.Order):
			step(Obey, s.ID, theirs.Held[s.ID])
		case s.Home != peer:
		case s.Ended && !offered:
			step(Forget, s.ID, Order{})
		case s.Ended:
		case !offered && s.Order.Kill == nil:
			// Its home has removed it, so the wait of the kill is over.
			step(Obey, s.ID, Order{Site: peer, Kill: &storm.KillOptions{WaitSecs: new(int32)}})
		case offered && order.Overrides(s.Order):
			step(Obey, s.ID, order)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(fresh)) {
		if fresh[id].Kill == nil {
			step(Admit, id, Order{})
		}
	}
	return steps
}
