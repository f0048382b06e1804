// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// TestOnlyATaskThatHasMissedItsPrimaryReturns follows a state of 500 bytes from its primary a.
func TestOnlyATaskThatHasMissedItsPrimaryReturns(t *testing.T) {
	t.Parallel()
	type moment struct {
		config replica.Config
		// live has a letter for each host, and returns is the host to which the task should go back.
		live          string
		home, returns replica.Peer
	}
	opened := replica.Config{Epoch: 3, Owner: "a", Opened: true}
	recovering := replica.Config{Epoch: 4, Owner: "b", Former: "a"}
	serving := replica.Config{Epoch: 5, Serving: 5, Owner: "b"}
	for name, moments := range map[string][]moment{
		"it has waited":         {{opened, "b", "b", ""}, {opened, "ab", "b", "a"}, {recovering, "ab", "b", "a"}, {opened, "ab", "a", ""}},
		"it has not served yet": {{recovering, "bc", "b", ""}, {recovering, "abc", "b", "a"}},
		"it has served":         {{recovering, "bc", "b", ""}, {serving, "bc", "b", ""}, {serving, "abc", "b", ""}},
		"it was moved":          {{opened, "ab", "a", ""}, {opened, "ab", "b", ""}, {recovering, "ab", "b", ""}},
		"it is moved later":     {{opened, "b", "a", ""}, {opened, "ab", "a", ""}, {opened, "ab", "b", ""}},
		"it was killed":         {{opened, "b", "", ""}, {opened, "ab", "", ""}, {opened, "ab", "b", ""}},
	} {
		def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
		s := newRecordSet()
		for i, m := range moments {
			s.load([]statestore.Record{{Def: def, Config: m.config}}, 0, time.Time{})
			s.live = nil
			for _, host := range m.live {
				s.live = append(s.live, replica.Candidate{Peer: replica.Peer(host)})
			}
			home := func(*stateapi.Definition) replica.Peer { return m.home }
			s.noteAbsences(home, func(string) map[stateapi.Name]uint64 { return map[stateapi.Name]uint64{def.Name: 500} })
			held, returns := s.holders()
			if returns[def.Name] != m.returns {
				t.Errorf("%s, moment %d: the task returns to %q instead of %q", name, i, returns[def.Name], m.returns)
			}
			if h := held[topologyOf(def.Name)][0]; h.returned && h.bytes != 500 {
				t.Errorf("%s, moment %d: the state has %d bytes", name, i, h.bytes)
			}
		}
	}
}
