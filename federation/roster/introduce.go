// SPDX-License-Identifier: Apache-2.0

// This file decides what a site tells its peers of other sites, and what it accepts from them.
//
// A site that has joined becomes known to all, and comes to know all. Sites that only list each other in their configurations learn nothing of
// one another, so a federation without invitations stays as it was configured.

package roster

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/federation/sites"
)

// Introductions are what a site tells one peer.
type Introductions struct {
	Self    Member   `json:"self"`
	Members []Member `json:"members,omitempty"`
	// Removed has the sites that it has invited and then taken out.
	Removed []Removal `json:"removed,omitempty"`
}

// Introduce returns the introductions for a peer. Only one that has joined learns of the peers in the configuration.
func (r *Roster) Introduce(listed sites.Config, id *sites.Identity, toJoined bool) Introductions {
	in := Introductions{Self: r.Self}
	in.Self.Name = listed.Name
	in.Self.Certificate = id.Own()
	all := map[string]Member{}
	for name, m := range r.Members {
		if toJoined || m.Joined != 0 {
			m.Introducer = ""
			all[name] = m
		}
	}
	for name, p := range listed.Peers {
		delete(all, name)
		if toJoined {
			all[name] = Member{Name: name, Addresses: p.AllAddresses(), Certificate: onlyFirst(id.Of(name))}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		in.Members = append(in.Members, all[name])
	}
	in.Removed = slices.DeleteFunc(slices.Clone(r.Removed), func(one Removal) bool { return one.Inviter != listed.Name })
	return in
}

// Source is the peer that has sent introductions, and what this site knows besides them.
type Source struct {
	Name string
	// Introduces is set if this site accepts what the peer says of other sites.
	Introduces bool
	// InUse has the sites that are members of a topology here, or that the configuration names as the standby or in a contract.
	InUse []string
}

// Learn applies a peer's introductions. It skips those that are invalid.
func (r *Roster) Learn(listed sites.Config, from Source, in Introductions) {
	r.learnSelf(from.Name, in.Self)
	if !from.Introduces {
		return
	}
	for _, removal := range in.Removed[:min(len(in.Removed), maxMembers)] {
		m, known := r.Members[removal.Name]
		isKept := r.hasGrants(m.Name) || slices.Contains(from.InUse, m.Name)
		if known && m.Inviter == from.Name && m.Joined <= removal.Joined && !isKept {
			r.remove(Removal{Name: m.Name, Joined: m.Joined, Inviter: from.Name})
		}
	}
	for _, m := range in.Members[:min(len(in.Members), 2*maxMembers)] {
		_, inFile := listed.Peers[m.Name]
		if !inFile && m.Name != listed.Name && m.Name != from.Name && r.accepts(from, m) && m.check() == nil {
			m.Introducer = from.Name
			_ = r.add(m) // accepts has checked that there is room.
		}
	}
}

// InvitedBy returns the sorted names of the members that a peer can take out. Another peer may introduce one of them after its removal.
func (r *Roster) InvitedBy(peer string) (names []string) {
	for name, m := range r.Members {
		if m.Inviter == peer {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (r *Roster) hasGrants(name string) bool {
	_, has := r.Grants[name]
	return has
}

// learnSelf takes what a member says of itself.
func (r *Roster) learnSelf(from string, self Member) {
	m, known := r.Members[from]
	if !known || self.Name != from || self.check() != nil {
		return
	}
	m.Certificate = self.Certificate
	if len(self.Addresses) > 0 {
		m.Addresses = self.Addresses
	}
	if m.Joined == 0 {
		m.Inviter = self.Inviter
		m.Joined = self.Joined
	}
	r.Members[from] = m
}

// accepts reports whether an introduction adds a member, or replaces one. The latter serves a site that was unreachable while a member
// replaced its certificate, or joined anew.
func (r *Roster) accepts(from Source, m Member) bool {
	if old, known := r.Members[m.Name]; known {
		isProtected := r.hasGrants(m.Name) || slices.Contains(from.InUse, m.Name)
		vouches := from.Name == old.Introducer || from.Name == old.Inviter
		return vouches && !isProtected && (m.Joined > old.Joined || isNewer(m.Certificate, old.Certificate))
	}
	if len(r.Members) >= maxIntroduced {
		return false
	}
	if i := slices.IndexFunc(r.Removed, func(one Removal) bool { return one.Name == m.Name }); i >= 0 {
		return r.Removed[i].Inviter != "" && m.Joined > r.Removed[i].Joined
	}
	return m.Joined != 0 || r.Self.Joined != 0
}

func isNewer(certificate, than string) bool {
	next, err := FirstCertificate(certificate)
	if err != nil {
		return false
	}
	old, err := FirstCertificate(than)
	return err != nil || next.NotBefore.After(old.NotBefore)
}
