// SPDX-License-Identifier: Apache-2.0

// This file has the simulation's moves and checks for publishers of streams, for claims of another's certificate, and for lists of peers.

package roster

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/federation/sites"
)

func claimMoves(w *simulation) []func(*simulatedSite) {
	return append(grantMoves(w), w.accept, w.subscribe, w.disown, w.claim, w.claim, w.answer)
}

// subscribe has a client ask for a stream of a peer. It means whom the operator takes for the holder of the name.
func (w *simulation) subscribe(s *simulatedSite) {
	name := w.anyName()
	s.AddPublisher(s.listed, name)
	if _, isPeer := s.Members[name]; isPeer {
		s.publishers[name] = true
		s.meant[[2]string{"publisher", name}] = s.holder[name]
	}
}

// disown has the inviter of a member say that it has removed the member.
func (w *simulation) disown(s *simulatedSite) {
	m := s.Members[w.anyName()]
	if inviter, known := w.peers(s)[m.Inviter]; known {
		removal := Removal{Name: m.Name, Joined: m.Joined, Inviter: m.Inviter}
		w.hear(delivery{to: s, from: sourceOf(inviter), in: Introductions{Removed: []Removal{removal}}})
	}
}

// claim has the attacker name an honest certificate as its own. It also holds back an answer that names its real one.
func (w *simulation) claim(s *simulatedSite) {
	p := w.peers(s)[w.anyName()]
	if w.owners[p.PEM] != attacker {
		return
	}
	naming := func(certificate string) delivery {
		return delivery{to: s, from: sourceOf(p), in: Introductions{Self: Member{Name: p.Name, Certificate: certificate}}}
	}
	victim := pick(w.dice, []string{p.Name, p.Name, w.anyName()})
	w.claimed[p.Name] = true
	w.pending = append(w.pending, naming(p.PEM))
	w.hear(naming(w.certificate(victim, victim)))
}

// answer has a site give its introductions to a peer.
func (w *simulation) answer(s *simulatedSite) {
	p, known := w.peers(s)[w.anyName()]
	if !known || s.holder[p.Name] != "" {
		return
	}
	if in := s.Introduce(s.listed, s.identity, true).For(p); len(in.Members)+len(in.Removed) > 0 {
		w.leak = fmt.Errorf("%s, which no operator of %s has let in, has learnt of other sites", p.Name, s.listed.Name)
	}
}

// checkChanges returns the first change of the peers since the previous check that breaks a rule.
func (w *simulation) checkChanges(s *simulatedSite, peers map[string]sites.Peer) error {
	earlier := s.earlier
	s.earlier = peers
	for _, name := range slices.Sorted(maps.Keys(earlier)) {
		p, stays := peers[name]
		wasRead := s.publishers[name] && !earlier[name].Unaccepted
		isNewlyAccepted := earlier[name].Unaccepted && !p.Unaccepted
		switch {
		case !stays && wasRead && !s.removed[name]:
			return fmt.Errorf("the publisher %s has been removed by another site", name)
		case !stays:
		case w.names[p.PEM] != name:
			return fmt.Errorf("%s has a certificate of %s", name, w.names[p.PEM])
		case isNewlyAccepted && p.Key != FingerprintOf(p.PEM):
			return fmt.Errorf("%s has kept a first key that no operator has accepted", name)
		}
	}
	return w.leak
}
