// SPDX-License-Identifier: Apache-2.0

// This file tests which gaps the states of a load inherit.

package states

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestALoadInheritsGaps(t *testing.T) {
	t.Parallel()
	def := func(component string) stateapi.Definition {
		return stateapi.Definition{Component: component}
	}
	early := replica.InputGap{Cause: replica.GapUnused, From: 10, Until: 20}
	late := replica.InputGap{Cause: replica.GapLost, Until: 90}
	existing := replaced{records: []replica.SetRecord{
		{Def: def("count"), Gaps: []replica.InputGap{early}}, {Def: def("count"), Gaps: []replica.InputGap{late}}, {Def: def("other")},
	}}
	type gaps = map[string][]replica.InputGap
	rescale := relay.LoadOptions{Components: []string{"count", "other", "totals"}}
	imported := replica.InputGap{Cause: replica.GapImported, From: 50}
	for name, c := range map[string]struct {
		options        relay.LoadOptions
		exported, want gaps
	}{
		"Rescale": {rescale, nil, gaps{"count": {late, early}, "other": nil}},
		"Rename":  {rescale, nil, gaps{"totals": {late, early}, "other": nil}},
		"Import": {
			relay.LoadOptions{},
			gaps{"count": {imported, early}, "new": {imported, early}},
			gaps{"count": {imported, early}, "other": {{Cause: replica.GapImported}}, "new": {early}},
		},
	} {
		var states []relay.Placed
		for component := range c.want {
			states = append(states, relay.Placed{Def: def(component)})
		}
		if diff := cmp.Diff(c.want, existing.gapsAfter(c.options, relay.CommitRequest{States: states, Gaps: c.exported})); diff != "" {
			t.Errorf("%s: the gaps differ (-want +got):\n%s", name, diff)
		}
	}
}
