// SPDX-License-Identifier: Apache-2.0

// This file tests which reports of a loss halt a dataflow.

package replica_test

import (
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestOnlyAStateThatMayHaveBeenWrittenHaltsItsDataflow(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "t", Shards: 2, Encoder: stateapi.DataflowEncoder}
	join := func(s *scenario) {
		s.view.Live = append(s.view.Live, replica.Candidate{Peer: "b"})
		s.decide()
	}
	hasState := func(s *scenario, epoch uint64) { s.decide(replica.Report{From: "a", Epoch: epoch, HasState: true}) }
	for name, c := range map[string]struct {
		legacy bool
		then   func(*scenario)
		halts  bool
	}{
		"a host joins":                {then: join},
		"a migration is announced":    {then: func(s *scenario) { s.view.Heir = "b"; join(s) }},
		"an earlier state had data":   {then: func(s *scenario) { join(s); hasState(s, s.record.Config.Begun-1) }},
		"the primary has data":        {halts: true, then: func(s *scenario) { join(s); hasState(s, 0) }},
		"its report is outdated":      {halts: true, then: func(s *scenario) { join(s); hasState(s, s.record.Config.Begun) }},
		"it had replicas":             {halts: true, then: func(s *scenario) { join(s); s.reportInSync(); s.live("a"); s.decide() }},
		"the primary is a legacy one": {halts: true, legacy: true, then: join},
		"the primary was downgraded": {halts: true, then: func(s *scenario) {
			s.view.Live[0].Legacy = true
			s.decide()
			s.live("a")
		}},
		"it was loaded": {halts: true, then: func(s *scenario) { s.record = s.record.Loaded(s.view, "load", def, "a", true) }},
	} {
		s := &scenario{t: t, view: replica.View{Copies: 1, Home: "a", After: 6, Live: []replica.Candidate{{Peer: "a", Legacy: c.legacy}}}}
		s.record = s.record.Decide(s.view, []replica.Report{{Def: def, From: "a", Wanted: true}})
		if first := s.record.Config; first.Epoch != first.Begun {
			t.Errorf("%s: the first record is %+v", name, first)
		}
		c.then(s)
		before := s.record.Config
		if before.Epoch == before.Begun {
			t.Errorf("%s: the epoch has not risen", name)
		}
		s.decide(replica.Report{From: "a", Lost: true})
		if after := s.record.Config; after.Lost != c.halts || (after.Begun == before.Begun) != c.halts {
			t.Errorf("%s: %+v", name, after)
		}
		s.decide()
		if after := s.record.Config; !c.halts && after.Epoch != after.Begun {
			t.Errorf("%s: the primary would report the new state as lost too: %+v", name, after)
		}
	}
}
