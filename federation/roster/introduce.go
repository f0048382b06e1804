// SPDX-License-Identifier: Apache-2.0

// This file decides what a site tells its peers of other sites, and what it accepts from them.
//
// A site that has joined becomes known to all, and comes to know all. Sites that only list each other in their configurations learn nothing of
// one another, so a federation without invitations stays as it was configured.

package roster

import (
	"fmt"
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
	// HasVia is false if the sender is of gust 0.4.0, which does not say through which sites it knows a member.
	HasVia bool `json:"has_via,omitempty"`
}

// Introduce returns the introductions for a peer. Only one that has joined learns of the peers in the configuration.
func (r *Roster) Introduce(listed sites.Config, id *sites.Identity, toJoined bool) Introductions {
	in := Introductions{Self: r.Self, HasVia: true}
	in.Self.Name = listed.Name
	in.Self.Certificate = id.Own()
	all := map[string]Member{}
	for name, m := range r.Members {
		if toJoined || m.Joined != 0 {
			all[name] = m.passedOn()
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

// For returns the part of the introductions that a peer may have. An unaccepted peer gets only what this site says of itself.
func (in Introductions) For(peer sites.Peer) Introductions {
	if peer.Unaccepted {
		return Introductions{Self: in.Self, HasVia: in.HasVia}
	}
	return in
}

// passedOn returns a member as this site introduces it.
func (m Member) passedOn() Member {
	if m.Introducer != "" {
		m.Via = append([]string{m.Introducer}, m.Via...)
	}
	m.Introducer = ""
	m.FirstKey = ""
	m.IsRecent = false
	return m
}

// Source is the peer that has sent introductions, and what this site knows besides them.
type Source struct {
	Name string
	// Introduces is set if this site accepts what the peer says of other sites.
	Introduces bool
	// IsNamed is set if gust.federation.introducers names the peer, which may then introduce as many sites as there is room for.
	IsNamed bool
	// InUse has the sites that have Relations.
	InUse []string
	// Key is the peer's sites.Peer.Key from before the introductions were fetched. They are ignored if the name has another holder by now.
	Key string
	// Certificate is the peer's sites.Peer.PEM from the same time. The introductions are also ignored if the member has another one by now.
	// Nothing proves that a member has the key of a certificate that it names, so its earlier key must not be able to take the name back.
	Certificate string
}

// isStill reports whether a member is the one that has sent the introductions.
func (from Source) isStill(m Member) bool {
	hasKey := from.Key == "" || from.Key == m.key()
	hasCertificate := from.Certificate == "" || from.Certificate == m.Certificate
	return hasKey && hasCertificate
}

// hearing is one call of Hear.
type hearing struct {
	*Roster
	listed  sites.Config
	from    Source
	notices noticeList
}

// Hear applies a peer's introductions, and describes what it has changed and refused. It skips those that are invalid.
func (r *Roster) Hear(listed sites.Config, from Source, in Introductions) []Notice {
	_, inFile := listed.Peers[from.Name]
	sender, isMember := r.Members[from.Name]
	isPeer := isMember && from.isStill(sender)
	if !inFile && !isPeer {
		return nil
	}
	h := hearing{Roster: r, listed: listed, from: from}
	if !inFile {
		h.learnSelf(in.Self)
	}
	if !from.Introduces {
		return h.notices.done()
	}
	isAccepted := inFile || !r.isUnaccepted(from.Name)
	for _, removal := range in.Removed[:min(len(in.Removed), maxMembers)] {
		if isAccepted || r.isUnaccepted(removal.Name) {
			h.followRemoval(removal)
		}
	}
	if !isAccepted { // Otherwise a peer could escape its limit and its removal through a site that it has invented.
		return h.notices.done()
	}
	for _, m := range in.Members[:min(len(in.Members), 2*maxMembers)] {
		if !in.HasVia && m.Inviter != from.Name && m.Inviter != "" {
			m.Via = []string{m.Inviter}
		}
		m.Via = m.Via[:min(len(m.Via), maxVia)]
		m.Introducer = from.Name
		m.IsRecent = true
		h.learnMember(m)
	}
	return h.notices.done()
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

func (h *hearing) isReliedOn(name string) bool {
	return h.hasGrants(name) || slices.Contains(h.from.InUse, name)
}

// refuse notes what the peer has tried. what has one %s, for the names of the sites.
func (h *hearing) refuse(site, what string) {
	h.notices.add(Refused, site, "site "+h.from.Name+" "+what)
}

// learnSelf takes what a member says of itself.
func (h *hearing) learnSelf(self Member) {
	m := h.Members[h.from.Name]
	if self.Name != h.from.Name || self.check() != nil {
		return
	}
	if m.Certificate != self.Certificate {
		if !isCertificateOf(m.Name, self.Certificate) {
			h.notices.add(Refused, m.Name, "site %s names the certificate of another site as its own")
			return
		}
		m.FirstKey = m.key()
		m.Certificate = self.Certificate
		h.notices.add(CertificateChanged, m.Name, "site %s has replaced its certificate with "+m.shortFingerprint())
	}
	if len(self.Addresses) > 0 {
		m.Addresses = self.Addresses
	}
	if m.Joined == 0 {
		m.Inviter = self.Inviter
		m.Joined = self.Joined
	}
	h.Members[m.Name] = m
}

// followRemoval takes out a member that the peer has invited and removed.
func (h *hearing) followRemoval(removal Removal) {
	m, known := h.Members[removal.Name]
	if !known || m.Inviter != h.from.Name || m.Name == h.from.Name || m.Joined > removal.Joined {
		return
	}
	if h.isReliedOn(m.Name) {
		h.refuse(m.Name, "has removed %s, which stays a peer because this site relies on it")
		return
	}
	covered := h.remove(h.listed, Removal{Name: m.Name, Joined: m.Joined, Inviter: h.from.Name}, h.from.InUse)
	h.notices.add(TakenOut, m.Name, "site "+h.from.Name+" has removed %s")
	for _, name := range covered {
		h.notices.add(TakenOut, name, "the removal of site "+m.Name+" covers %s")
	}
}

func (h *hearing) learnMember(m Member) {
	_, inFile := h.listed.Peers[m.Name]
	isEcho := slices.Contains(m.Via, h.listed.Name)
	if inFile || isEcho || m.Name == h.listed.Name || m.Name == h.from.Name || m.check() != nil {
		return
	}
	old, known := h.Members[m.Name]
	isConfigured := m.Joined == 0 && h.Self.Joined == 0
	switch {
	case known && old.Certificate == m.Certificate:
		h.noteRejoin(old, m)
	case !known && isConfigured:
	case h.isBarred(m):
		h.refuse(m.Name, "introduces %s, which has been removed or is known through a removed site")
	case known:
		h.replace(old, m)
	case !h.hasRoom(m):
		limits := fmt.Sprintf("%d for each peer, %d that it knows through one site, and %d in all", maxEach, maxPassedOn, maxIntroduced)
		h.refuse(m.Name, "introduces too many sites, among them %s; the limits are "+limits)
	default:
		_ = h.add(m) // There is room.
		h.notices.add(Introduced, m.Name, "site "+h.from.Name+" has introduced %s")
	}
}

// noteRejoin keeps an earlier removal by the inviter from applying to a member that has joined anew.
func (h *hearing) noteRejoin(old, m Member) {
	if old.Inviter == h.from.Name && m.Inviter == h.from.Name {
		old.Joined = max(old.Joined, m.Joined)
		h.Members[m.Name] = old
	}
}

// isBarred reports whether a removal keeps a member from being introduced.
func (h *hearing) isBarred(m Member) bool {
	return slices.ContainsFunc(h.Removed, func(removal Removal) bool {
		if removal.Name != m.Name {
			return slices.Contains(m.Via, removal.Name)
		}
		return removal.isOwn(h.listed) || m.Joined <= removal.Joined
	})
}

func (h *hearing) hasRoom(next Member) bool {
	introduced := 0
	for _, m := range h.Members {
		if m.Introducer == h.from.Name {
			introduced++
		}
	}
	isCrowded := slices.ContainsFunc(next.Via, func(site string) bool { return len(h.KnownThrough(site)) >= maxPassedOn })
	withinLimits := introduced < maxEach && !isCrowded
	isAllowed := h.from.IsNamed || withinLimits
	return isAllowed && len(h.Members) < maxIntroduced
}

// replace gives an unaccepted member another certificate. That serves a site that was unreachable while the member replaced its
// certificate, or joined anew.
func (h *hearing) replace(old, m Member) {
	isLater := m.Joined > old.Joined || isNewer(m.Certificate, old.Certificate)
	if !isLater && old.FirstKey != "" {
		return // The peer has not heard of the member's new certificate yet.
	}
	isProtected := old.Introducer == "" || h.isReliedOn(m.Name)
	vouches := h.from.Name == old.Introducer || h.from.Name == old.Inviter
	fits := h.from.Name == old.Introducer || h.hasRoom(m)
	if isProtected || !vouches || !isLater || !fits {
		h.refuse(m.Name, "introduces %s with another certificate than this site has")
		return
	}
	_ = h.add(m) // It takes the place of the old one.
	h.notices.add(CertificateChanged, m.Name, "site "+h.from.Name+" has replaced the certificate of %s")
}

// isCertificateOf makes the check that a gateway makes of its own certificate, so every honest site passes it.
func isCertificateOf(name, certificate string) bool {
	leaf, err := FirstCertificate(certificate)
	return err == nil && leaf.VerifyHostname(name) == nil
}

func isNewer(certificate, than string) bool {
	next, err := FirstCertificate(certificate)
	if err != nil {
		return false
	}
	old, err := FirstCertificate(than)
	return err != nil || next.NotBefore.After(old.NotBefore)
}
