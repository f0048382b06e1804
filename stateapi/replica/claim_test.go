// SPDX-License-Identifier: Apache-2.0

// This file tests which record Nimbus rebuilds from claims.

package replica_test

import (
	"encoding/json"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

var claimed = stateapi.Definition{Topology: "words", Tasks: 1, Shards: 2}

func wantedBy(home replica.Peer, term uint64, claims ...replica.Claim) (replica.View, []replica.Report) {
	v := replica.View{Home: home, Term: term, Claims: claims, Live: []replica.Candidate{{Peer: "a"}, {Peer: "b"}, {Peer: "c"}}}
	return v, []replica.Report{{Def: claimed, From: home, Wanted: true}}
}

// primaryOfNewHistory is the claim of a supervisor on which a state began in a term.
func primaryOfNewHistory(p replica.Peer, term uint64) replica.Claim {
	w := replica.SetRecord{}.Decide(wantedBy(p, term))
	return replica.Claim{Def: claimed, From: p, Stamp: w.Config.Stamp(), Record: &w, Primary: true}
}

func unlabelled(p replica.Peer, primary bool, last uint64) replica.Claim {
	return replica.Claim{Def: claimed, From: p, Stamp: replica.UnlabelledAt(4), Primary: primary, Replica: !primary, Epoch: 4, Last: last}
}

func TestNoStateBeginsEmptyWhileItsDataIsClaimed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		claims  []replica.Claim
		primary replica.Peer
	}{
		"no claim":                     {nil, "c"},
		"one history":                  {[]replica.Claim{primaryOfNewHistory("a", 1)}, "a"},
		"two histories":                {[]replica.Claim{primaryOfNewHistory("a", 1), primaryOfNewHistory("b", 2)}, ""},
		"an unlabelled primary":        {[]replica.Claim{unlabelled("a", true, 9), unlabelled("b", false, 9)}, "a"},
		"one that is behind a replica": {[]replica.Claim{unlabelled("a", true, 8), unlabelled("b", false, 9)}, ""},
		"two unlabelled primaries":     {[]replica.Claim{unlabelled("a", true, 9), unlabelled("b", true, 9)}, ""},
		"unlabelled replicas alone":    {[]replica.Claim{unlabelled("b", false, 9)}, ""},
		"unlabelled beside labelled":   {[]replica.Claim{unlabelled("a", true, 9), primaryOfNewHistory("b", 2)}, ""},
	} {
		w := replica.SetRecord{}.Decide(wantedBy("c", 3, c.claims...))
		if w.Config.Owner != c.primary {
			t.Errorf("%s: the primary is %q, want %q", name, w.Config.Owner, c.primary)
		}
		if len(w.Discarded) > 0 {
			t.Errorf("%s: the discarded histories are %+v, want none", name, w.Discarded)
		}
		if rivals := w.Rivals(c.claims); (len(rivals) == 0) != w.Exists() {
			t.Errorf("%s: a state exists: %v, with %d conflicting claims; want a state exactly if none conflicts", name, w.Exists(), len(rivals))
		}
	}
}

func TestAChoiceMadeOnAnotherHistoryDiscardsNothing(t *testing.T) {
	t.Parallel()
	current, other := primaryOfNewHistory("a", 1), primaryOfNewHistory("b", 2)
	v, _ := wantedBy("a", 3, other)
	for _, seen := range []replica.Stamp{{}, other.Stamp, current.Stamp} {
		w := current.Record.Decide(v, []replica.Report{{Keep: replica.KeepCurrent, Seen: seen}})
		if discarded := w.Classify(other.Stamp) == replica.Discarded; discarded != (seen == current.Stamp) {
			t.Errorf("after a choice on %+v: %+v", seen, w)
		}
	}
}

// FuzzClaims has Nimbus decide on whatever claims the cluster state holds. Without an operator's choice, none may be discarded by it.
func FuzzClaims(f *testing.F) {
	for _, claims := range [][]replica.Claim{{primaryOfNewHistory("a", 1)}, {unlabelled("a", true, 9), unlabelled("b", false, 9)}} {
		text, _ := json.Marshal(claims)
		f.Add(text)
	}
	f.Add([]byte(`[{"def":{"Shards":-1},"from":"a","primary":true}]`))
	f.Add([]byte(`[{"def":{"Shards":2000000000},"from":"a","primary":true}]`))
	f.Add([]byte(`[{"from":"a","primary":true,"stamp":{"history":1},"record":{"def":{"Shards":2},"config":{"epoch":1,"owner":"a","history":{"id":1}}}}]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var claims []replica.Claim
		if json.Unmarshal(text, &claims) != nil {
			return
		}
		v, reports := wantedBy("c", 3, claims...)
		brought := 0
		for _, c := range claims {
			if c.Record != nil {
				brought += len(c.Record.Discarded)
			}
		}
		if w := (replica.SetRecord{}).Decide(v, reports); len(w.Discarded) > brought {
			t.Errorf("%+v", w)
		}
		replica.SetRecord{}.Decide(v, []replica.Report{{Keep: "a"}})
	})
}
