// SPDX-License-Identifier: Apache-2.0

// This file tests the preparation of a move.

package replica_test

import (
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestAMoveWithoutReplicasKeepsItsLearners(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Tasks: 1, Shards: 8}
	w := replica.SetRecord{Def: def, Config: replica.Config{Epoch: 1, Begun: 1, Owner: "a", Opened: true}}
	v := replica.View{Home: "b", Copies: 1, Live: []replica.Candidate{{Peer: "a"}, {Peer: "b"}, {Peer: "c"}, {Peer: "d"}}}
	for range 4 {
		w = w.Decide(v, nil)
	}
	if next := w.Decide(v, nil); !next.Same(w) {
		t.Errorf("without any news, the configuration goes on changing from\n%+v\nto\n%+v", w.Config, next.Config)
	}
}
