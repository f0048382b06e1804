// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the topology and the dataflow in 16 sites, under a seeded schedule of faults.

package large

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

var (
	seedFlag   = flag.Uint64("seed", 0, "the seed of the schedule of TestSixteenSites; 0 draws one")
	roundsFlag = flag.Int("rounds", 1, "how often that schedule has each fault")
)

// The work runs in the sites s01 to s16. The guest joins and leaves, and the latecomer joins and takes over a task.
const (
	members   = 16
	home      = "s03"
	guest     = "guest"
	latecomer = "late"
)

var (
	// relays grant relay to all sites to which they have a line, and get it from those.
	relays = []string{"s01", "s02", "s15"}
	// hidden has the sites that have lines only to some relays. All others have lines to each other.
	hidden = map[string][]string{
		"s13": {"s01", "s02"}, "s14": {"s01", "s02"}, "s15": {"s02"}, "s16": {"s15"}, guest: {"s01", "s02"}, latecomer: {"s01"},
	}
	withStandby = []string{"s02", home, "s05", "s14"}
	withPower   = []string{"s02", home, "s06", "s14", "s15"}
)

func hasLine(a, b string) bool {
	return hidden[a] == nil && hidden[b] == nil || slices.Contains(hidden[a], b) || slices.Contains(hidden[b], a)
}

type federation struct {
	t     *testing.T
	dice  *rand.Rand
	began time.Time
	wan   *netns.WAN
	sites map[string]*site
	// present are the sites that have joined, the members first. inviter is the site through which the guest joins.
	present []string
	inviter *site
	ids     idsJob
	sums    sumsJob
}

func (f *federation) logf(format string, args ...any) {
	f.t.Helper()
	f.t.Logf("%s, after %v: %s", time.Now().Format(time.TimeOnly), time.Since(f.began).Round(time.Second), fmt.Sprintf(format, args...))
}

func (f *federation) pick(names []string) *site { return f.sites[names[f.dice.IntN(len(names))]] }

func startFederation(t *testing.T, seed uint64) *federation {
	t.Helper()
	var names []string
	for i := range members {
		names = append(names, fmt.Sprintf("s%02d", i+1))
	}
	names = append(names, guest, latecomer)
	f := &federation{t: t, dice: rand.New(rand.NewPCG(seed, 0)), began: time.Now(), wan: netns.NewWAN(t, names...), sites: map[string]*site{}}
	for i, name := range names {
		for _, other := range names[:i] {
			if hasLine(name, other) {
				f.wan.Connect(name, other, time.Duration(20+f.dice.IntN(100))*time.Millisecond)
			}
		}
		f.sites[name] = startSite(t, f.wan, name, equipment{standby: slices.Contains(withStandby, name), power: slices.Contains(withPower, name)})
		f.sites[name].startGateways()
	}
	t.Cleanup(f.describeFailure)
	f.logf("the sites have started")
	f.present = []string{names[0]}
	for _, name := range names[1:members] {
		f.admit(f.sites[name])
	}
	return f
}

// describeFailure has to run while the sites do.
func (f *federation) describeFailure() {
	if !f.t.Failed() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(f.sites)) {
		f.t.Logf("%s:\n%s", name, f.sites[name].describe())
	}
}

// admit lets a site that is to run work join through any site that it reaches, and gives the grants.
func (f *federation) admit(s *site) {
	reached := slices.DeleteFunc(slices.Clone(f.present), func(other string) bool { return other == guest || !hasLine(s.name, other) })
	inviter := f.pick(reached)
	s.joinThrough(inviter)
	for _, other := range f.present {
		if other != guest {
			s.accept(f.sites[other])
			f.sites[other].accept(s)
		}
	}
	for _, other := range reached {
		if slices.Contains(relays, other) || slices.Contains(relays, s.name) {
			s.grant(other, sites.Relay)
			f.sites[other].grant(s.name, sites.Relay)
		}
	}
	f.present = append(f.present, s.name)
	f.logf("%s has joined through %s", s.name, inviter.name)
}

// awaitMesh waits until each present site has exactly the others as its peers, and hears them.
func (f *federation) awaitMesh() {
	since := time.Now()
	for _, name := range f.present {
		f.sites[name].awaitReport("all its peers", since, func(r sitestore.Report) error {
			for _, p := range r.Peers {
				if !p.Heard() || !slices.Contains(f.present, p.Name) {
					return fmt.Errorf("it has the peer %+v", p)
				}
			}
			if len(r.Peers) != len(f.present)-1 {
				return fmt.Errorf("it has %d peers: %+v", len(r.Peers), r.Peers)
			}
			return nil
		})
	}
}

func (f *federation) submit(program string) {
	all := []string{home}
	for _, name := range f.present {
		if name != home {
			f.sites[name].grant(home, sites.Run)
			all = append(all, name)
		}
	}
	placement, err := json.Marshal(map[string][]string{"*": all})
	testbed.Must(f.t, err)
	f.ids = submitIDs(f.t, f.sites[home].Site, program, members, "gust.topology.sites="+string(placement))
	f.sums = submitSums(f.t, f.sites[home].Site, program, all)
}

// expectWork waits until the federation has recovered, and checks that no acked tuple is missing.
func (f *federation) expectWork() {
	f.awaitMesh()
	acked := f.ids.expectWhole()
	f.sums.awaitOutput()
	f.logf("all %d acked tuples are in the state", acked)
}

// cutOff isolates a site until it has given up its connections. Its spout goes on meanwhile, as do all others.
func (f *federation) cutOff() {
	s := f.pick(f.present[:members])
	f.logf("%s is cut off", s.name)
	defer f.wan.Isolate(s.name)()
	s.awaitReport("that it is alone", time.Now(), func(r sitestore.Report) error {
		if i := slices.IndexFunc(r.Peers, func(p sites.Status) bool { return p.Up }); i >= 0 {
			return fmt.Errorf("%s is up", r.Peers[i].Name)
		}
		return nil
	})
	f.ids.awaitAcks(2)
}

// cutPower also cuts the lines, so that the ends of the site's connections do not get out.
func (f *federation) cutPower() {
	s := f.pick(withPower)
	f.logf("%s loses its power", s.name)
	defer f.wan.Isolate(s.name)()
	s.CutPower()
	s.startGateways()
}

// loseDisk destroys an active gateway while it holds acked tuples that no other site has.
func (f *federation) loseDisk() {
	s := f.pick(withStandby)
	f.logf("the active gateway of %s loses its disk", s.name)
	heal := f.wan.Isolate(s.name)
	f.ids.awaitAcks(8)
	active := s.awaitStandby()
	s.loseGateway(active)
	heal()
	if f.dice.IntN(2) == 0 {
		f.expectWork()
	}
	s.startGateway(active)
	s.awaitStandby()
}

// toggleGuest lets the guest join or leave. Nobody but its inviter grants it anything, so most sites reach it only through that one.
func (f *federation) toggleGuest() {
	s := f.sites[guest]
	if f.inviter == nil { // A site that has removed the guest would refuse its introduction by another.
		f.inviter = f.pick(hidden[guest])
	}
	if !slices.Contains(f.present, guest) {
		f.logf("the guest joins through %s", f.inviter.name)
		s.joinThrough(f.inviter, "--may", "relay")
		f.present = append(f.present, guest)
		return
	}
	f.logf("%s takes the guest out", f.inviter.name)
	f.inviter.gust("site", "rm", guest)
	s.awaitText("site "+f.inviter.name+" rejects this site", "top")
	f.present = slices.DeleteFunc(f.present, func(name string) bool { return name == guest })
}

// grow lets the latecomer join, and take over a task with its state.
func (f *federation) grow() {
	s := f.sites[latecomer]
	f.admit(s)
	s.grant(home, sites.Run)
	f.awaitMesh()
	from := f.pick(f.present[:members])
	f.logf("a task slides from %s to the latecomer", from.name)
	f.sites[home].gust("slide", "ids", from.name+"/keep", "--to", latecomer)
}

// schedule returns the steps in a random order.
func (f *federation) schedule(rounds int) []func() {
	steps := []func(){f.grow}
	for range rounds {
		steps = append(steps, f.cutOff, f.cutPower, f.loseDisk, f.loseDisk, f.toggleGuest, f.toggleGuest, f.toggleGuest)
	}
	f.dice.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	return steps
}

func TestSixteenSites(t *testing.T) {
	program := buildProgram(t)
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	seed := cmp.Or(*seedFlag, 1+rand.Uint64N(1e9))
	t.Logf("to repeat this schedule, add: -args -seed %d -rounds %d", seed, *roundsFlag)
	f := startFederation(t, seed)
	f.awaitMesh()
	f.sites["s16"].awaitText("up via s15, s02", "site", "ls")
	f.submit(program)
	f.expectWork()
	for _, step := range f.schedule(*roundsFlag) {
		step()
		f.expectWork()
	}
	list := f.sites[home].gust("site", "ls")
	t.Log("\n" + list)
	for line := range strings.Lines(list) {
		if len(line) > 120 {
			t.Errorf("this line of gust site ls does not fit a terminal: %s", line)
		}
	}
	f.sums.expectExact()
	f.logf("the dataflow's results are exact")
}
