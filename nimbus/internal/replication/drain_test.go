// SPDX-License-Identifier: Apache-2.0

// Tests of replicas on drained machines.

package replication

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// exodusOf takes the hosts as letters.
func exodusOf(drained, emptied string) *exodus {
	among := func(hosts string) func(string) bool {
		return func(node string) bool { return strings.Contains(hosts, node) }
	}
	return &exodus{drained: among(drained), emptied: among(emptied), leaving: among(""), known: map[*replica.Candidate][2]remainingHosts{}}
}

func TestAnEmptiedHostIsTheLastToGetReplicas(t *testing.T) {
	t.Parallel()
	for live, want := range map[string]string{"abcd": "bc", "abc": "c", "ac": ""} {
		var hosts []replica.Candidate
		for _, name := range live {
			hosts = append(hosts, replica.Candidate{Peer: replica.Peer(name)})
		}
		var avoided []string
		for _, c := range exodusOf("bc", "c").mark(hosts, 1) {
			if c.Avoided {
				avoided = append(avoided, string(c.Peer))
			}
		}
		if got := strings.Join(avoided, ""); got != want {
			t.Errorf("of %s, the hosts %q are avoided instead of %q", live, got, want)
		}
	}
}

func TestTheOnlyHostThatStaysGetsTheReplicaOfAPrimaryThatStops(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	s := newRecordSet()
	s.load([]statestore.Record{{Def: def, Copies: 1, Config: replica.Config{
		Epoch: 3, Begun: 1, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"b"}}, Joining: [][]replica.Peer{nil}, Learners: [][]replica.Peer{nil},
	}}}, 0, time.Time{})
	s.live = []replica.Candidate{{Peer: "a"}, {Peer: "b"}, {Peer: "c"}}
	s.exodus = exodusOf("ab", "")
	s.exodus.leaving = s.exodus.drained
	s.applied(s.decide(nil, func(*stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
		return "a", replica.Redundancy{Copies: 1}, false
	}))
	c := s.records[def.Name].Config
	safety := s.safety(func(*stateapi.Definition) bool { return true }, s.exodus.drained)
	if len(c.Copies[0]) != 1 || len(c.Learners[0]) != 1 || !safety.CopyingFrom["a"] || !safety.CopyingFrom["b"] || !safety.Exposed["words"] {
		t.Errorf("%+v, %+v", c, safety)
	}
}

func TestAReplicaLeavesADrainedHostOnlyWhenItsSuccessorIsComplete(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	s := newRecordSet()
	s.load([]statestore.Record{{Def: def, Copies: 1, Config: replica.Config{
		Epoch: 3, Begun: 1, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"b"}}, Joining: [][]replica.Peer{nil}, Learners: [][]replica.Peer{nil},
	}}}, 0, time.Time{})
	round := func(live ...replica.Peer) (onB int, c replica.Config) {
		s.live, s.exodus = nil, exodusOf("b", "")
		for _, p := range live {
			s.live = append(s.live, replica.Candidate{Peer: p})
		}
		s.applied(s.decide(nil, func(*stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
			return "a", replica.Redundancy{Copies: 1}, false
		}))
		if h := s.countHoldings(func(*stateapi.Definition) bool { return true }).ByNode["b"]; h != nil {
			onB = h.Used
		}
		return onB, s.records[def.Name].Config
	}
	if onB, c := round("a", "b"); onB != 1 || c.Epoch != 3 {
		t.Fatalf("without another host: %+v", c)
	}
	if onB, c := round("a", "b", "c"); onB != 1 || len(c.Copies[0]) != 1 || len(c.Learners[0]) != 1 {
		t.Fatalf("while the other host learns: %+v", c)
	}
	k := s.records[def.Name]
	k.Config, _ = k.Config.Reported("a", map[int][]replica.Peer{0: {"c"}})
	k.view = replica.View{}
	if onB, c := round("a", "b", "c"); onB != 0 || len(c.Copies[0]) != 1 {
		t.Fatalf("when it is complete: %+v", c)
	}
}

func TestADrainWaitsForTheStatesThatAnUpdateConverts(t *testing.T) {
	for _, held := range []bool{false, true} {
		renamed := &stateapi.Definition{Topology: "words", Component: "old"}
		if got := uses(&model.Topology{Code: &model.Code{}, Held: held}, renamed); got != held {
			t.Errorf("held: %t, used: %t", held, got)
		}
	}
}

func TestAStateInOneFailureDomainImprovesWhileItsReplicaMovesOut(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	for domain, want := range map[string]bool{"n1": true, "n3": false} {
		s := newRecordSet()
		s.load([]statestore.Record{{Def: def, Copies: 1, Config: replica.Config{
			Epoch: 3, Begun: 1, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"b"}}, Joining: [][]replica.Peer{nil}, Learners: [][]replica.Peer{{"c"}},
		}}}, 0, time.Time{})
		s.live = []replica.Candidate{{Peer: "a", Domain: "n1"}, {Peer: "b", Domain: domain}, {Peer: "c", Domain: "n2"}}
		safety := s.safety(func(*stateapi.Definition) bool { return true }, func(string) bool { return false })
		if safety.Improving != want {
			t.Errorf("with the primary on n1 and the replica on %s: %+v", domain, safety)
		}
	}
}
