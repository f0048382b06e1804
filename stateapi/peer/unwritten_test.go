// SPDX-License-Identifier: Apache-2.0

// This file tests that a primary tells Nimbus of the first data in a dataflow's state.

package peer_test

import (
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestTheFirstCommitIsReportedAfterTheFirstEpoch(t *testing.T) {
	t.Parallel()
	s := newSite(t, 0, 1)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.def.Encoder = stateapi.DataflowEncoder
	b.open(s.machines["m0"])
	config := func() replica.Config {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.records[b.def.Name].Config
	}
	epoch := config().Epoch
	s.decide(b.def.Name, replica.Report{Def: b.def, From: "m0", Epoch: epoch, Newer: epoch + 1})
	if c := config(); !c.Unwritten || c.Epoch == c.Begun {
		t.Fatalf("before the first commit: %+v", c)
	}
	b.commit(1, values(1, 100))
	s.until("Nimbus knows that the state has data", func() bool { return !config().Unwritten })
}
