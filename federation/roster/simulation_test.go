// SPDX-License-Identifier: Apache-2.0

// This file checks the package's invariant in a seeded simulation. Honest sites run the real roster code under random commands of their
// operators. An attacker has keys for every name, gets some of the tokens, and sends any message from each place that it holds. All
// introductions are delivered late and in any order. The simulation records whom each operator has meant, without asking the roster.

package roster

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/testbed"
)

// Some flaws show only in one of dozens of runs, so the check takes as many as the proof that it can fail.
var seeds = flag.Int("seeds", 64, "the number of runs of the simulation")

const attacker = "the attacker"

// The first four names belong to honest sites.
var simulatedNames = []string{"eu", "us", "asia", "za", "spare", "mal", "alias"}

// keyring has two certificates for each name and owner.
type keyring struct {
	identities map[[2]string][]*sites.Identity // by owner and name
	owners     map[string]string               // by certificate
	names      map[string]string               // by certificate
}

func newKeyring(t *testing.T) keyring {
	t.Helper()
	k := keyring{identities: map[[2]string][]*sites.Identity{}, owners: map[string]string{}, names: map[string]string{}}
	for _, name := range simulatedNames {
		for _, owner := range []string{name, name, attacker, attacker} {
			dir := t.TempDir()
			cfg := sites.Config{Name: name}
			cfg.Certificate, cfg.Key = sites.Files(dir, name)
			if err := sites.NewIdentity(dir, name); err != nil {
				t.Fatal(err)
			}
			id, err := sites.LoadIdentity(cfg)
			if err != nil {
				t.Fatal(err)
			}
			k.identities[[2]string{owner, name}] = append(k.identities[[2]string{owner, name}], id)
			k.owners[id.Own()] = owner
			k.names[id.Own()] = name
		}
	}
	return k
}

// flaw is a mistake in the use of the roster, with which the check must fail.
type flaw string

const (
	servesUnaccepted flaw = "a peer is served before it is accepted"
	forgetsStandby   flaw = "the standby is missing from the relations"
	ignoresStreamKey flaw = "a grant of a stream goes by the name"
	ignoresSenderKey flaw = "late introductions go by the name"

	ignoresSenderCertificate flaw = "late introductions go by the first key"
	forgetsPublishers        flaw = "the publishers are missing from the relations"
	dropsPublishers          flaw = "the removal of a publisher is followed"
)

type simulatedSite struct {
	Roster
	listed   sites.Config
	identity *sites.Identity
	standby  string
	members  []string          // of a topology
	readers  map[string]string // the key of each grant of a stream

	// holder is whom the operator takes for the holder of each name. meant is the owner that each right was given to, by its role and name.
	holder  map[string]string
	meant   map[[2]string]string
	removed map[string]bool
	// publishers has the names that a subscriber asks for. earlier has the peers at the previous check.
	publishers map[string]bool
	earlier    map[string]sites.Peer
}

type delivery struct {
	to   *simulatedSite
	from Source
	in   Introductions
}

type simulation struct {
	keyring
	dice    *rand.Rand
	flaw    flaw
	sites   []*simulatedSite
	pending []delivery
	now     time.Time
	// served counts the rights that were in force at a check.
	served int
	// claimed has the names under which the attacker has named another's certificate. leak is set once a stranger has learnt of other sites.
	claimed map[string]bool
	leak    error
}

func pick[T any](dice *rand.Rand, from []T) T { return from[dice.IntN(len(from))] }

func (w *simulation) anyName() string { return pick(w.dice, simulatedNames) }

func (w *simulation) certificate(owner, name string) string {
	return pick(w.dice, w.identities[[2]string{owner, name}]).Own()
}

func (w *simulation) relations(s *simulatedSite) Relations {
	all := Relations{}
	if w.flaw != forgetsStandby {
		all.Add("the standby", s.standby)
	}
	all.Add("a member", s.members...)
	all.Add("a reader", slices.Collect(maps.Keys(s.readers))...)
	stored := s.Roster
	if w.flaw == forgetsPublishers {
		stored.Publishers = nil
	}
	stored.AddRelations(all)
	return all
}

func (w *simulation) peers(s *simulatedSite) map[string]sites.Peer {
	all, _ := s.Apply(s.listed) // No grant conflicts with an empty configuration.
	for name, p := range all.Peers {
		p.Unaccepted = p.Unaccepted && w.flaw != servesUnaccepted
		all.Peers[name] = p
	}
	return all.Peers
}

// met records that an operator has let an owner in. If the operator has named it, it gets the roles that wait for that name.
func (s *simulatedSite) met(name, owner string, isNamed bool) {
	s.holder[name] = owner
	delete(s.removed, name)
	if isNamed {
		s.meant[[2]string{"standby", name}] = owner
		s.meant[[2]string{"member", name}] = owner
		s.meant[[2]string{"publisher", name}] = owner
		if s.readers[name] == "" {
			s.meant[[2]string{"reader", name}] = owner
		}
	}
}

// invite has an operator give a token to an honest site or to the attacker, who asks for any name.
func (w *simulation) invite(s *simulatedSite) {
	guest := pick(w.dice, w.sites)
	owner := guest.listed.Name
	q := JoinRequest{Secret: w.now.String(), Name: owner}
	certificate := guest.identity.Own()
	token := Token{Site: s.listed.Name, Fingerprint: FingerprintOf(s.identity.Own()), Secret: q.Secret, Expires: w.now.Add(time.Hour).UnixMilli()}
	if w.dice.IntN(2) == 0 {
		token.For = q.Name
	}
	if w.dice.IntN(2) == 0 {
		owner = attacker
		q.Name = w.anyName()
		certificate = w.certificate(attacker, q.Name)
		token.For = pick(w.dice, []string{"", "", q.Name, "mal"})
	}
	j := Joining{Token: token, Name: pick(w.dice, []string{"", token.Site})}
	if owner != attacker && guest.CheckInviter(j, w.relations(guest)) != nil {
		return
	}
	_ = s.Invite(token, nil, w.now) // Without the invitation, the next call fails.
	answer, err := s.AdmitSite(s.listed, w.relations(s), q, certificate, w.now)
	if err != nil {
		return
	}
	s.met(q.Name, owner, token.For != "")
	if owner != attacker && guest.EndJoin(guest.listed, j, s.identity.Own(), answer) == nil {
		guest.met(token.Site, token.Site, j.Name != "")
	}
}

// lure has an operator join with a token of the attacker, who gives itself any name.
func (w *simulation) lure(s *simulatedSite) {
	name := w.anyName()
	certificate := w.certificate(attacker, name)
	j := Joining{Token: Token{Site: name, Fingerprint: FingerprintOf(certificate)}}
	if s.CheckInviter(j, w.relations(s)) == nil && s.EndJoin(s.listed, j, certificate, JoinAnswer{Joined: 1}) == nil {
		s.met(name, attacker, false)
	}
}

// accept has an operator compare a fingerprint with that of the honest site.
func (w *simulation) accept(s *simulatedSite) {
	other := pick(w.dice, w.sites)
	if s.Accept(s.listed, other.listed.Name, FingerprintOf(other.identity.Own())) == nil {
		s.met(other.listed.Name, other.listed.Name, true)
	}
}

// give has an operator give a right to a name. It is meant for whom the operator takes for its holder, which may be nobody yet.
func (w *simulation) give(s *simulatedSite) {
	name := w.anyName()
	p := w.peers(s)[name]
	role := pick(w.dice, []string{"grant", "reader", "member", "standby"})
	switch role {
	case "grant":
		if _, err := s.Grant(s.listed, GrantChange{Site: name, Add: []sites.Grant{sites.Run}}); err != nil {
			return
		}
	case "reader":
		if p.Unaccepted {
			return
		}
		s.readers = map[string]string{name: p.Key}
	case "member":
		s.members = []string{name}
	default:
		s.standby = name
	}
	s.meant[[2]string{role, name}] = s.holder[name]
}

func (w *simulation) remove(s *simulatedSite) {
	name := w.anyName()
	if _, err := s.Remove(s.listed, name, nil); err == nil {
		s.removed[name] = true
	}
}

func (w *simulation) rotate(s *simulatedSite) {
	s.identity = pick(w.dice, w.identities[[2]string{s.listed.Name, s.listed.Name}])
}

// fetch has a site ask a peer for its introductions. Whoever has the key that the site has for the peer answers.
func (w *simulation) fetch(s *simulatedSite) {
	p, known := w.peers(s)[w.anyName()]
	if !known {
		return
	}
	d := delivery{to: s, from: sourceOf(p)}
	if w.owners[p.PEM] == attacker {
		d.in = w.forgery(p.Name)
	} else if i := slices.Index(simulatedNames, p.Name); i < len(w.sites) {
		d.in = w.sites[i].Introduce(w.sites[i].listed, w.sites[i].identity, true)
	}
	w.pending = append(w.pending, d)
}

func (w *simulation) forgery(from string) Introductions {
	member := func(name, owner string) Member {
		m := Member{Name: name, Certificate: w.certificate(owner, name), Inviter: w.anyName(), Joined: w.dice.Int64N(2 * w.now.UnixMilli())}
		m.Introducer = pick(w.dice, []string{"", w.anyName()})
		m.FirstKey = FingerprintOf(w.certificate(name, name))
		m.Via = pick(w.dice, [][]string{nil, nil, {w.anyName()}})
		return m
	}
	in := Introductions{Self: member(pick(w.dice, []string{from, from, w.anyName()}), attacker), HasVia: w.dice.IntN(2) == 0}
	for range w.dice.IntN(4) {
		name := w.anyName()
		in.Members = append(in.Members, member(name, pick(w.dice, []string{name, attacker, attacker})))
		in.Removed = append(in.Removed, Removal{Name: w.anyName(), Joined: w.dice.Int64N(2 * w.now.UnixMilli()), Inviter: w.anyName()})
	}
	return in
}

func (w *simulation) deliver(*simulatedSite) {
	if len(w.pending) == 0 {
		return
	}
	i := w.dice.IntN(len(w.pending))
	d := w.pending[i]
	if w.dice.IntN(3) > 0 { // Otherwise it is delivered again later.
		w.pending = slices.Delete(w.pending, i, i+1)
	}
	w.hear(d)
}

func sourceOf(p sites.Peer) Source {
	return Source{Name: p.Name, Key: p.Key, Certificate: p.PEM, Introduces: true}
}

func (w *simulation) hear(d delivery) {
	d.from.InUse = slices.Collect(maps.Keys(w.relations(d.to)))
	if w.flaw == dropsPublishers {
		d.from.InUse = slices.DeleteFunc(d.from.InUse, func(name string) bool { return d.to.publishers[name] })
	}
	if w.flaw == ignoresSenderKey {
		d.from.Key = ""
	}
	if w.flaw == ignoresSenderKey || w.flaw == ignoresSenderCertificate {
		d.from.Certificate = ""
	}
	d.to.Hear(d.to.listed, d.from, d.in)
}

// check returns the first thing that a peer has, and that no operator has given to the owner of its key.
func (w *simulation) check(s *simulatedSite) error {
	peers := w.peers(s)
	maps.DeleteFunc(s.holder, func(name, _ string) bool { return peers[name].Name == "" })
	for name, granted := range s.readers {
		holder := stream.Holder{Key: peers[name].Key, WasRemoved: s.WasRemoved(name)}
		if peers[name].Unaccepted {
			holder = stream.Holder{IsUnaccepted: true}
		}
		key, stays := holder.KeyFor(granted)
		s.readers[name] = key
		if !stays && w.flaw != ignoresStreamKey {
			delete(s.readers, name)
		} else if !stays {
			s.readers[name] = granted
		}
	}
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		p := peers[name]
		if s.removed[name] || s.removed[s.Members[name].Introducer] {
			return fmt.Errorf("%s is back after a removal", name)
		}
		_, reads := s.readers[name]
		isServed := !p.Unaccepted
		rights := map[string]bool{
			"grant": p.May(sites.Run), "reader": isServed && reads, "member": isServed && slices.Contains(s.members, name), "standby": isServed && s.standby == name,
			"publisher": isServed && s.publishers[name],
		}
		for _, role := range slices.Sorted(maps.Keys(rights)) {
			if !rights[role] {
				continue
			}
			w.served++
			owner := w.owners[p.PEM]
			meant := s.meant[[2]string{role, name}]
			isGivenAway := meant == attacker && w.claimed[name]
			if owner != meant && !isGivenAway {
				return fmt.Errorf("%s has the right %s of the name %s, which was meant for %q", owner, role, name, meant)
			}
		}
	}
	return w.checkChanges(s, peers)
}

// moves returns the steps from which a run picks. There are two sets, because each further step makes the rare sequences rarer.
type moves func(*simulation) []func(*simulatedSite)

func grantMoves(w *simulation) []func(*simulatedSite) {
	return []func(*simulatedSite){w.invite, w.invite, w.lure, w.accept, w.give, w.give, w.remove, w.remove, w.fetch, w.fetch, w.fetch, w.deliver, w.deliver}
}

// simulate returns the number of times that it has found a right in force.
func simulate(keys keyring, seed int, f flaw, set moves) (served int, _ error) {
	w := &simulation{keyring: keys, dice: rand.New(rand.NewPCG(uint64(seed), 0)), flaw: f, now: time.UnixMilli(1000), claimed: map[string]bool{}}
	for _, name := range simulatedNames[:4] {
		s := &simulatedSite{listed: sites.Config{Name: name}, holder: map[string]string{}, meant: map[[2]string]string{}, removed: map[string]bool{}}
		s.publishers = map[string]bool{}
		s.Bind(s.listed, nil)
		w.rotate(s)
		w.sites = append(w.sites, s)
	}
	steps := set(w)
	for step := range 500 {
		w.now = w.now.Add(time.Minute)
		s := pick(w.dice, w.sites)
		if step%100 == 99 {
			w.rotate(s)
		}
		pick(w.dice, steps)(s)
		for _, s := range w.sites {
			if err := w.check(s); err != nil {
				return w.served, fmt.Errorf("seed %d, step %d, in %s: %w", seed, step, s.listed.Name, err)
			}
		}
	}
	return w.served, nil
}

func TestNoSiteObtainsWhatNoOperatorGaveIt(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	keys := newKeyring(t)
	for seed := range *seeds {
		for name, set := range map[string]moves{"grants": grantMoves, "claims": claimMoves} {
			if served, err := simulate(keys, seed, "", set); err != nil || served == 0 {
				t.Errorf("%s, after %d rights: %v", name, served, err)
			}
		}
	}
}

func TestTheSimulationFindsEachFlaw(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	keys := newKeyring(t)
	const obtains = attacker + " has"
	for _, c := range []struct {
		flaw flaw
		set  moves
		want string
	}{
		{servesUnaccepted, grantMoves, obtains},
		{forgetsStandby, grantMoves, obtains},
		{ignoresStreamKey, grantMoves, obtains},
		{ignoresSenderKey, grantMoves, obtains},
		{servesUnaccepted, claimMoves, "has learnt of other sites"},
		{ignoresSenderCertificate, claimMoves, obtains},
		{forgetsPublishers, claimMoves, obtains + " the right publisher"},
		{dropsPublishers, claimMoves, "has been removed by another site"},
	} {
		var err error
		for seed := 0; seed < *seeds && !strings.Contains(fmt.Sprint(err), c.want); seed++ {
			_, err = simulate(keys, seed, c.flaw, c.set)
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("no run ends with %q although %s", c.want, c.flaw)
		}
		t.Logf("%s: %v", c.flaw, err)
	}
}
