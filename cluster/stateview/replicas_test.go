// SPDX-License-Identifier: Apache-2.0

package stateview_test

import (
	"testing"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestDescriptionOfCodedReplicas(t *testing.T) {
	t.Parallel()
	on := func(peers ...replica.Peer) [][]replica.Peer { return [][]replica.Peer{peers} }
	for want, c := range map[string]replica.Config{
		"3-of-4, on 4":     {Copies: on("a", "b", "c", "d"), Data: 3, Need: 3},
		"being made, on 3": {Copies: on("a", "b", "c"), Learners: on("d"), Data: 3, Need: 3},
		"2-of-3, on 3: 1 more supervisor needed for 3-of-4":      {Copies: on("a", "b", "c"), Data: 2, Need: 2},
		"being made, on 2: 2 more supervisors needed for 3-of-4": {Copies: on("a", "b"), Need: 2},
		"no replica, on 0: 4 more supervisors needed for 3-of-4": {},
	} {
		c.Opened = true
		if got := stateview.ReplicasOf(&replica.SetRecord{Def: stateapi.Definition{Shards: 1}, Copies: 4, Data: 3, Config: c}).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
