// SPDX-License-Identifier: Apache-2.0

package nimbus

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestStatesThatAreUnwell(t *testing.T) {
	t.Parallel()
	type shards = [][]replica.Peer
	var words []cluster.StateWord
	for task, w := range []replica.Word{
		{Config: replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: shards{{"b", "c"}, {"b", "c"}}}},
		{Config: replica.Config{Epoch: 1, Owner: "a"}}, // it begins with nothing
		{Config: replica.Config{Epoch: 1}},             // it was removed
		{Config: replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: shards{{"b", "c"}, {"b"}}}},
		{Config: replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: shards{{"b", "c"}, nil}}},
		{Config: replica.Config{Epoch: 1, Owner: "a", Sources: shards{{"b"}, {"c"}}}},
		{Config: replica.Config{Epoch: 1, Owner: "x", Opened: true}, Missing: []replica.Peer{"x"}},
	} {
		w.Copies, w.Def.Name = 2, stateapi.Name{Topology: "words", Owner: "ann", Component: "count", Task: int32(task)}
		words = append(words, cluster.StateWord{Word: w})
	}
	s := newStates()
	s.load(words, 0, time.Time{})
	if diff := cmp.Diff(map[stateapi.Name][]problems.State{
		{Topology: "words", Owner: "ann"}: {{Component: "count", Waiting: 1, Recovering: 1, Missing: []string{"x"}, Bare: 1, Short: 1, Wanted: 2}},
	}, s.places().unwell); diff != "" {
		t.Error(diff)
	}
}
