// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the word count on sites in network namespaces, with bad lines between them.

package federation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/netem"
)

// apart is eu and us with a spout each and asia with the counts. All processes of a site are in its namespace.
type apart struct {
	books
	sites map[string]*gustcluster.Site
	lines map[[2]string]*netem.Link
}

// startApart returns when words are counted. terms are those of every peer. All know a fourth site, mars, which never runs.
func startApart(t *testing.T, terms string) apart {
	t.Helper()
	names, dir := []string{"eu", "us", "asia"}, t.TempDir()
	a, network := apart{books(t.TempDir()), map[string]*gustcluster.Site{}, map[[2]string]*netem.Link{}}, netns.New(t, names...)
	peers := map[string][]string{}
	peer := func(name, address string) string {
		certificate, _ := sites.Files(dir, name)
		return fmt.Sprintf(`  - {name: %s, address: %q, certificate: %q, %s}`, name, address, certificate, terms)
	}
	testbed.Must(t, sites.NewIdentity(dir, "mars"))
	for i, from := range names {
		testbed.Must(t, sites.NewIdentity(dir, from))
		peers[from] = append(peers[from], peer("mars", "localhost:1"))
		for _, to := range names[i+1:] {
			line, ofFrom, ofTo := network.Link(from, to, uint64(len(a.lines)))
			a.lines[[2]string{from, to}] = line
			peers[from], peers[to] = append(peers[from], peer(to, ofTo+":6629")), append(peers[to], peer(from, ofFrom+":6629"))
		}
	}
	for _, name := range names {
		certificate, key := sites.Files(dir, name)
		host, under := network.Hosts[name], network.Under()[name]
		s := gustcluster.Prepare(t, gustcluster.Options{
			Dir: filepath.Join(dir, name), Center: host, Supervisors: map[string]string{"one": host}, Slots: 1,
			Under: map[string][]string{gustcluster.ZooKeeper: under, gustcluster.Nimbus: under, gustcluster.Gateway: under, gustcluster.UI: under, "one": under},
			More: append([]string{
				`gust.topology.sites: {"*": [eu, us], count: asia}`,
				"gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key, "gust.federation.peers:",
			}, peers[name]...),
		})
		t.Cleanup(func() {
			testbed.Must(t, s.Stop())
			if t.Failed() {
				t.Log(name, testbed.Tail(filepath.Join(s.Dir, gustcluster.Gateway+".out")))
			}
		})
		testbed.Must(t, s.Start(t.Context()), s.StartDaemon(t.Context(), gustcluster.Gateway))
		a.sites[name] = s
	}
	testbed.Must(t, a.sites["eu"].JavaSubmit(t.Context(), "org.gust.compat.WordCount", "words", string(a.books), "compat.rows=1000000", "compat.pause.ms=5",
		"topology.message.timeout.secs=60"))
	a.acked(t)
	a.counted(t)
	return a
}

// set is for both lines to asia.
func (a apart) set(to, from netem.Conditions) {
	a.lines[[2]string{"eu", "asia"}].Set(to, from)
	a.lines[[2]string{"us", "asia"}].Set(to, from)
}

// asiaIs waits for eu to report it.
func (a apart) asiaIs(t *testing.T, what string, holds func(sites.Status) bool) {
	t.Helper()
	ctx := t.Context()
	state, err := a.sites["eu"].State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	poll().Check(t, "asia to be "+what, func() (bool, error) {
		r, err := sitestore.New(state).Report(ctx)
		return slices.ContainsFunc(r.Peers, func(s sites.Status) bool { return s.Name == "asia" && holds(s) }), err
	})
}

// countedOnce is for as long as no process has died: a line alone repeats nothing.
func (a apart) countedOnce(t *testing.T) {
	t.Helper()
	if a.acked(t); a.counted(t) > 0 {
		t.Fatal("words were counted twice")
	}
}

// shown waits until eu's REST API has the spouts and workers of all sites, says of just one that it is stale, or of none, and has asia's counters above a number.
func (a apart) shown(t *testing.T, stale string, above int64) (counted int64) {
	t.Helper()
	eu := a.sites["eu"]
	id, err := eu.TopologyID(t.Context(), "words")
	testbed.Must(t, err)
	poll().Check(t, fmt.Sprintf("more than %d counts, with %q stale", above, stale), func() (bool, error) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://%s:%d/api/v1/topology/%s", eu.Center, eu.UIPort, id), http.NoBody)
		testbed.Must(t, err)
		answer, err := http.DefaultClient.Do(r)
		testbed.Must(t, err)
		var page struct {
			WorkersTotal int
			Spouts       []struct{ Executors, Acked int64 }
			Bolts        []struct {
				BoltID   string
				Executed int64
			}
			Sites []struct {
				Name  string
				Stale bool
			}
		}
		testbed.Must(t, json.NewDecoder(answer.Body).Decode(&page), answer.Body.Close())
		marked := ""
		for _, s := range page.Sites {
			if s.Stale {
				marked += s.Name
			}
		}
		for _, b := range page.Bolts {
			if b.BoltID == "count" {
				counted = b.Executed
			}
		}
		whole := len(page.Sites) == 3 && page.WorkersTotal == 3 && len(page.Spouts) == 1 && page.Spouts[0].Executors == 2 && page.Spouts[0].Acked > 0
		return whole && marked == stale && counted > above, nil
	})
	book, err := ledger.Read(string(a.books))
	testbed.Must(t, err)
	if counted > int64(len(book["count"]))+100 { // a sample stands for 20 tuples
		t.Errorf("%d counts are shown, %d were made", counted, len(book["count"]))
	}
	return counted
}

var goodLine, cutLine = netem.Conditions{}, netem.Conditions{Loss: 1}

func seenAway(s sites.Status) bool     { return !s.Up }
func seenDirectly(s sites.Status) bool { return s.Up && len(s.Via) == 0 }

func TestWordCountOverBadLines(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	a := startApart(t, "may: [run]")
	testbed.Must(t, a.sites["eu"].StartDaemon(t.Context(), gustcluster.UI))
	shown := a.shown(t, "", 0)
	for _, c := range [][2]netem.Conditions{{cutLine, goodLine}, {goodLine, cutLine}, {cutLine, cutLine}} {
		t.Logf("cut to asia: %t, from asia: %t", c[0] == cutLine, c[1] == cutLine)
		a.set(c[0], c[1])
		a.asiaIs(t, "away", seenAway)
		shown = a.shown(t, "asia", shown-1) // its old numbers stay
		a.acked(t)
		a.set(goodLine, goodLine)
		a.asiaIs(t, "up", seenDirectly)
		a.countedOnce(t)
	}
	a.shown(t, "", shown)

	t.Log("the lines flap")
	for range 4 {
		a.set(cutLine, cutLine)
		a.acked(t)
		a.set(goodLine, goodLine)
		a.acked(t)
	}
	a.countedOnce(t)

	const far = 200 * time.Millisecond
	for _, c := range []netem.Conditions{{Delay: far}, {Loss: 0.05}, {Rate: 10e6}, {Delay: far, Loss: 0.05, Rate: 10e6}} {
		t.Logf("%+v each way", c)
		a.set(c, c)
		a.asiaIs(t, "as far as the line is long", func(s sites.Status) bool { return s.Up && s.RoundTrip >= 2*c.Delay })
		a.countedOnce(t)
	}
}

func TestWordCountThroughARelayAndOverTheLossOfDaemonsAndOfASite(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	a := startApart(t, "may: [run, relay], compress: true")
	line := a.lines[[2]string{"eu", "asia"}]
	line.Set(cutLine, cutLine)
	a.asiaIs(t, "reached through us", func(s sites.Status) bool { return slices.Equal(s.Via, []string{"us"}) })
	a.countedOnce(t)
	line.Set(goodLine, goodLine)
	a.asiaIs(t, "reached directly", seenDirectly)
	a.countedOnce(t)

	for _, name := range []string{"us", "asia"} {
		t.Log(name, "loses its Nimbus and its gateway, and gets the gateway back first")
		s := a.sites[name]
		s.Daemon(gustcluster.Nimbus).Kill()
		s.Daemon(gustcluster.Gateway).Kill()
		testbed.Must(t, s.StartDaemon(t.Context(), gustcluster.Gateway))
		a.acked(t)
		a.counted(t)
		testbed.Must(t, s.StartDaemon(t.Context(), gustcluster.Nimbus))
	}

	t.Log("asia loses its power: not even the ends of its connections get out")
	asia := a.sites["asia"]
	a.set(cutLine, cutLine)
	testbed.Must(t, asia.Crash())
	a.asiaIs(t, "away", seenAway)
	a.acked(t)
	a.set(goodLine, goodLine)
	testbed.Must(t, asia.Start(t.Context()), asia.StartDaemon(t.Context(), gustcluster.Gateway))
	a.counted(t)
}
