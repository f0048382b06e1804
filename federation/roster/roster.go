// SPDX-License-Identifier: Apache-2.0

// This file defines the roster, and the changes that operators make to it.

package roster

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
)

// These limits keep the roster below the size of a znode, whatever the peers send.
const (
	maxMembers = 256
	// maxIntroduced leaves room for invitations, whatever the peers introduce.
	maxIntroduced = maxMembers - 16
	// maxEach limits the unaccepted members of one introducer, unless the configuration names that.
	maxEach = 64
	// maxPassedOn limits the members that are known through one site when a peer passes them on. Otherwise that site could use up the
	// places of each peer that has accepted it.
	maxPassedOn    = maxEach / 2
	maxVia         = 8
	maxAddresses   = 4
	maxAddress     = 100
	maxCertificate = 3000
)

// Roster is the stored form. Its methods change it in place.
type Roster struct {
	// Self has this site's addresses, and how it has joined. It has no certificate, and Bind gives it its name. That mark has no field of
	// its own, because gust 0.4.0 drops unknown fields when it writes the roster.
	Self    Member            `json:"self"`
	Members map[string]Member `json:"members,omitempty"`
	// Grants adds to the entries of the members, and to those of the configuration.
	Grants map[string]Grants `json:"grants,omitempty"`
	// Publishers has the sorted names of the sites whose named streams a client of this site has subscribed to. A name stays after the
	// removal of its site, because a subscriber goes on asking for it.
	Publishers []string `json:"publishers,omitempty"`
	// Removed keeps sites from being introduced again.
	Removed     []Removal    `json:"removed,omitempty"`
	Invitations []Invitation `json:"invitations,omitempty"`
	// Joining is the invitation that the gateway is to present, or has been refused.
	Joining *Joining `json:"joining,omitempty"`
}

// Member is a site as one site describes it to another.
type Member struct {
	Name      string   `json:"name,omitempty"`
	Addresses []string `json:"addresses,omitempty"`
	// Certificate is PEM.
	Certificate string `json:"certificate,omitempty"`
	// Inviter is the site with whose invitation it has joined, and Joined is when, in milliseconds since 1970 by that site's clock. Both are
	// empty for a site that has never joined.
	Inviter string `json:"inviter,omitempty"`
	Joined  int64  `json:"joined,omitempty"`
	// Introducer is the peer from which this site has learnt of it, or "" once an operator of this site has accepted its key.
	Introducer string `json:"introducer,omitempty"`
	// Via has the sites through which the introducer knows it, the nearest first. It is empty if the introducer has accepted its key.
	Via []string `json:"via,omitempty"`
	// FirstKey is the fingerprint of its first certificate here, if it has replaced that itself.
	FirstKey string `json:"first_key,omitempty"`
	// IsRecent is set if its present key was introduced after the upgrade from gust 0.4.0.
	IsRecent bool `json:"recent,omitempty"`
}

// Grants are what operators have granted a peer with commands. Numbers that are 0 and an empty user leave those of the configuration.
type Grants struct {
	May     []sites.Grant `json:"may,omitempty"`
	Workers int           `json:"workers,omitempty"`
	MB      int64         `json:"mb,omitempty"`
	User    string        `json:"user,omitempty"`
	// OnlyListed is set if the grants were given to a site in the configuration that hides a member, whose key may be another.
	OnlyListed bool `json:"only_listed,omitempty"`
}

// Removal records that a site was taken out.
type Removal struct {
	Name string `json:"name"`
	// Joined is that of the member.
	Joined int64 `json:"joined,omitempty"`
	// Inviter is set if its inviter has removed it. If that is another site, the removed one may be introduced again when it joins anew.
	Inviter string `json:"inviter,omitempty"`
}

// FirstCertificate parses the first certificate of a PEM text.
func FirstCertificate(text string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil || block.Type != "CERTIFICATE" || len(block.Headers) > 0 {
		return nil, errors.New("it has no certificate")
	}
	return x509.ParseCertificate(block.Bytes)
}

// onlyFirst returns the first certificate of a PEM text, or "".
func onlyFirst(text string) string {
	first, err := FirstCertificate(text)
	if err != nil {
		return ""
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: first.Raw}))
}

func (m Member) peer() sites.Peer {
	return sites.Peer{Name: m.Name, Addresses: m.Addresses, PEM: m.Certificate, Key: m.key()}
}

// check validates what another site has sent.
func (m Member) check() error {
	if err := CheckAddresses(m.Addresses); err != nil {
		return err
	}
	if len(m.Certificate) > maxCertificate {
		return fmt.Errorf("its certificate has more than %d bytes", maxCertificate)
	}
	if m.Certificate == "" || m.Certificate != onlyFirst(m.Certificate) { // A second one would be trusted, but have no fingerprint.
		return errors.New("it does not have exactly one certificate")
	}
	if m.Inviter != "" && sites.CheckName(m.Inviter) != nil {
		return errors.New("its inviter has an invalid name")
	}
	if slices.ContainsFunc(m.Via, func(site string) bool { return sites.CheckName(site) != nil }) {
		return errors.New("one of its introducers has an invalid name")
	}
	return sites.CheckName(m.Name)
}

// CheckAddresses validates the addresses of a site's gateways.
func CheckAddresses(addresses []string) error {
	isUnfit := func(address string) bool {
		return len(address) > maxAddress || slices.ContainsFunc([]byte(address), func(c byte) bool { return c <= ' ' || c > '~' })
	}
	if len(addresses) > maxAddresses || slices.ContainsFunc(addresses, isUnfit) {
		return fmt.Errorf("a site has at most %d addresses, each of up to %d printable characters", maxAddresses, maxAddress)
	}
	_, err := sites.Config{}.With(sites.Peer{Name: "any", Addresses: addresses, PEM: "any"})
	return err
}

func (g Grants) addTo(p sites.Peer) sites.Peer {
	p.Grants = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Grants, g.May))))
	p.Workers = cmp.Or(g.Workers, p.Workers)
	p.MB = cmp.Or(g.MB, p.MB)
	p.User = cmp.Or(g.User, p.User)
	return p
}

// Apply returns the configuration with the roster's members and grants. An entry of the configuration hides a member of the same name. The
// error names the peers whose grants were left out because they no longer fit the configuration.
func (r *Roster) Apply(listed sites.Config) (all sites.Config, err error) {
	all = listed
	all.Peers = map[string]sites.Peer{}
	for name, m := range r.Members {
		p := m.peer()
		p.Unaccepted = r.isUnaccepted(name)
		p.IsEarlier = p.Unaccepted && !m.IsRecent
		all.Peers[name] = p
	}
	delete(all.Peers, listed.Name)
	maps.Copy(all.Peers, listed.Peers)
	for _, name := range slices.Sorted(maps.Keys(r.Grants)) {
		p, known := all.Peers[name]
		if !known || p.Unaccepted {
			continue
		}
		var unfit error
		all, unfit = all.With(r.grantsOf(listed, name).addTo(p))
		if unfit != nil {
			err = errors.Join(err, fmt.Errorf("the grants of site %s: %w", name, unfit))
		}
	}
	return all, err
}

// grantsOf returns the grants of the present holder of a name.
func (r *Roster) grantsOf(listed sites.Config, name string) Grants {
	if _, inFile := listed.Peers[name]; !inFile && r.Grants[name].OnlyListed {
		return Grants{}
	}
	return r.Grants[name]
}

// GrantChange is an operator's change to the grants of one peer. A nil field stays as it is.
type GrantChange struct {
	Site    string        `json:"site"`
	Add     []sites.Grant `json:"add,omitempty"`
	Revoke  []sites.Grant `json:"revoke,omitempty"`
	Workers *int          `json:"workers,omitempty"`
	MB      *int64        `json:"mb,omitempty"`
	User    *string       `json:"user,omitempty"`
}

// gives reports whether the change does more than take grants back.
func (c GrantChange) gives() bool {
	return len(c.Add) > 0 || c.Workers != nil || c.MB != nil || c.User != nil
}

func setFrom[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// Grant applies a change, and returns the peer as it is afterwards.
func (r *Roster) Grant(listed sites.Config, change GrantChange) (sites.Peer, error) {
	all, _ := r.Apply(listed) // Other peers' grants do not matter here.
	base, inFile := listed.Peers[change.Site]
	if _, known := all.Peers[change.Site]; !known {
		return base, notAPeer(all, change.Site)
	}
	if !inFile {
		base = r.Members[change.Site].peer()
	}
	if i := slices.IndexFunc(change.Revoke, base.May); i >= 0 {
		return base, fmt.Errorf("%s grants %s to site %s; remove it there, which needs no restart", config.GustFederationPeers, change.Revoke[i], base.Name)
	}
	if _, err := all.With(Grants{May: change.Revoke}.addTo(base)); err != nil {
		return base, err
	}
	if all.Peers[change.Site].Unaccepted && change.gives() {
		return base, sites.NotAccepted(listed.Name, change.Site)
	}
	g := r.grantsOf(listed, change.Site)
	if _, isMember := r.Members[change.Site]; inFile && isMember && change.gives() {
		g.OnlyListed = true
	}
	g.May = Grants{May: change.Add}.addTo(sites.Peer{Grants: g.May}).Grants
	g.May = slices.DeleteFunc(g.May, func(one sites.Grant) bool { return slices.Contains(change.Revoke, one) })
	setFrom(&g.Workers, change.Workers)
	setFrom(&g.MB, change.MB)
	setFrom(&g.User, change.User)
	if _, err := all.With(g.addTo(base)); err != nil {
		return base, err
	}
	r.setGrants(change.Site, g)
	return g.addTo(base), nil
}

func (r *Roster) setGrants(site string, g Grants) {
	if r.Grants == nil {
		r.Grants = map[string]Grants{}
	}
	r.Grants[site] = g
	if len(g.May) == 0 && g.Workers == 0 && g.MB == 0 && g.User == "" {
		delete(r.Grants, site)
	}
}

func notAPeer(all sites.Config, name string) error {
	return fmt.Errorf("site %q is not a peer of site %s, whose peers are %v", name, all.Name, slices.Sorted(maps.Keys(all.Peers)))
}

// Remove takes a member out, and returns it. If this site has invited it, the other sites learn of that.
// The sites that are known through it go with it, until a peer that knows them in another way introduces them. inUse has the sites that
// stay all the same in a roster that is not bound.
func (r *Roster) Remove(listed sites.Config, name string, inUse []string) (Member, error) {
	if _, inFile := listed.Peers[name]; inFile {
		return Member{}, fmt.Errorf("site %s is listed in %s; remove it there, which needs no restart", name, config.GustFederationPeers)
	}
	m, known := r.Members[name]
	if !known {
		all, _ := r.Apply(listed) // Grants do not matter here.
		return m, notAPeer(all, name)
	}
	removal := Removal{Name: name, Joined: m.Joined}
	if m.Inviter == listed.Name {
		removal.Inviter = listed.Name
	}
	r.remove(listed, removal, inUse)
	return m, nil
}

// remove returns the names of the members that go with the removed one.
func (r *Roster) remove(listed sites.Config, removal Removal, inUse []string) (covered []string) {
	covered = r.KnownThrough(removal.Name)
	if !r.IsBound() {
		covered = slices.DeleteFunc(covered, func(name string) bool { return r.hasGrants(name) || slices.Contains(inUse, name) })
	}
	for _, name := range covered {
		delete(r.Members, name)
	}
	delete(r.Members, removal.Name)
	delete(r.Grants, removal.Name)
	r.forgetRemoval(removal.Name)
	r.Removed = append(r.Removed, removal)
	if len(r.Removed) > maxMembers { // An operator's decision outlasts those that other sites have reported.
		oldest := max(slices.IndexFunc(r.Removed, func(old Removal) bool { return !old.isOwn(listed) }), 0)
		r.Removed = slices.Delete(r.Removed, oldest, oldest+1)
	}
	return covered
}

// isOwn reports whether an operator of this site has made the removal.
func (removal Removal) isOwn(listed sites.Config) bool {
	return removal.Inviter == "" || removal.Inviter == listed.Name
}

func (r *Roster) forgetRemoval(name string) {
	r.Removed = slices.DeleteFunc(r.Removed, func(old Removal) bool { return old.Name == name })
}

// add stores a member. One with a new key gets no grant that an earlier peer of its name has left.
func (r *Roster) add(m Member) error {
	old, known := r.Members[m.Name]
	if !known && len(r.Members) >= maxMembers {
		return fmt.Errorf("a site has at most %d peers besides those in %s", maxMembers, config.GustFederationPeers)
	}
	m.FirstKey = ""
	if old.Certificate != m.Certificate {
		delete(r.Grants, m.Name)
	} else if !r.isUnaccepted(m.Name) { // The first key of an unaccepted member may be an impostor's; see Accept.
		m.FirstKey = old.FirstKey
	}
	if r.Members == nil {
		r.Members = map[string]Member{}
	}
	r.Members[m.Name] = m
	r.forgetRemoval(m.Name)
	return nil
}
