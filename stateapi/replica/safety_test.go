// SPDX-License-Identifier: Apache-2.0

// This file tests the rule that no decision gives up a copy, and the decisions that wait because of it.

package replica_test

import (
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// stateOn returns the record of one shard with a wanted number of replicas.
func stateOn(wanted int, primary replica.Peer, hosts ...replica.Peer) replica.SetRecord {
	none := [][]replica.Peer{nil}
	return replica.SetRecord{Def: stateapi.Definition{Shards: 1}, Copies: wanted, Config: replica.Config{
		Epoch: 5, Begun: 1, Owner: primary, Opened: true, Copies: [][]replica.Peer{hosts}, Joining: none, Learners: none,
	}}
}

func liveHosts(peers ...replica.Peer) (live []replica.Candidate) {
	for _, p := range peers {
		live = append(live, replica.Candidate{Peer: p})
	}
	return live
}

func TestOnlyAFailureOrARemovalTakesACopyAway(t *testing.T) {
	all := liveHosts("a", "b", "c")
	for name, c := range map[string]struct {
		next    replica.SetRecord
		live    []replica.Candidate
		reports []replica.Report
		breach  bool
	}{
		"a replica is dropped":               {next: stateOn(1, "a"), live: all, breach: true},
		"the replica host takes over":        {next: stateOn(1, "b"), live: all, breach: true},
		"the state disappears":               {next: replica.SetRecord{Copies: 1}, live: all, breach: true},
		"a replica is replaced":              {next: stateOn(1, "a", "c"), live: all},
		"fewer replicas are configured":      {next: stateOn(0, "a"), live: all},
		"the replica host is lost":           {next: stateOn(1, "a"), live: liveHosts("a", "c")},
		"the primary has lost its data":      {next: stateOn(1, "b"), live: all, reports: []replica.Report{{From: "a", Lost: true}}},
		"an operator has removed the state":  {next: replica.SetRecord{Copies: 1}, live: all, reports: []replica.Report{{Gone: true}}},
		"another supervisor has been lost":   {next: stateOn(1, "a"), live: liveHosts("a", "b"), breach: true},
		"the replica host has become full":   {next: stateOn(1, "a"), live: []replica.Candidate{{Peer: "a"}, {Peer: "b", Full: true}}, breach: true},
		"Nimbus no longer hears the primary": {next: stateOn(1, "b"), live: []replica.Candidate{{Peer: "a", Suspect: true}, {Peer: "b"}}},
	} {
		if err := stateOn(1, "a", "b").CheckSafety(c.next, replica.View{Live: c.live}, c.reports); (err != nil) != c.breach {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAnArrivalIsRecordedOnceItHasItsReplicas(t *testing.T) {
	v := replica.View{Live: liveHosts("a", "b"), Home: "a", Copies: 1}
	w := stateOn(1, "a").Decide(v, nil)
	report := func(r replica.Report) {
		r.From = "a"
		r.Epoch = w.Config.Epoch
		w = w.Decide(v, []replica.Report{r})
	}
	report(replica.Report{Came: "eu 3"})
	if w.Came != "" {
		t.Errorf("it is recorded with %+v", w.Config)
	}
	report(replica.Report{Ready: map[int][]replica.Peer{0: {"b"}}})
	report(replica.Report{Came: "eu 3"})
	if w.Came != "eu 3" {
		t.Errorf("it is not recorded with %+v", w.Config)
	}
}

func TestAStateWithoutATaskNeverBeginsEmpty(t *testing.T) {
	w := stateOn(0, "a").Decide(replica.View{Live: liveHosts("b"), Home: "b", StandIn: true}, nil)
	if w.Config.Owner != "a" || len(w.Missing) != 1 {
		t.Errorf("%+v", w)
	}
}
