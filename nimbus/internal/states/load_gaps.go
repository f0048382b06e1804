// SPDX-License-Identifier: Apache-2.0

// The gaps with which the states of an import or a rescale begin.

package states

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// maxExportedGaps and maxCause bound what an export's file can put into a record. No export that gust has written reaches them.
const (
	maxExportedGaps = 64
	maxCause        = 32
)

// gapsAfter returns, by component, the SetRecord.Gaps of the states that replace these. A rescale may move any key to any task, so each new
// state gets all gaps of its component. A renamed component gets the gaps of the components whose names have gone.
func (r replaced) gapsAfter(o relay.LoadOptions, q relay.CommitRequest) map[string][]replica.InputGap {
	before := map[string][]replica.InputGap{}
	for _, w := range r.records {
		before[w.Def.Component] = replica.JoinGaps(before[w.Def.Component], w.Gaps)
	}
	after := map[string][]replica.InputGap{}
	for _, state := range q.States {
		after[state.Def.Component] = nil
	}
	var ofRenamed []replica.InputGap
	for component, gaps := range before {
		if _, stays := after[component]; !stays {
			ofRenamed = replica.JoinGaps(ofRenamed, gaps)
		}
	}
	withPriorGaps(before, after)
	for component := range after {
		gaps, existed := before[component]
		switch {
		case len(o.Components) == 0:
			after[component] = importedGaps(q.Gaps[component], existed)
		case existed:
			after[component] = replica.JoinGaps(gaps, scatteredGaps(q.Gaps[component]))
		default:
			after[component] = ofRenamed
		}
	}
	return after
}

// scatteredGaps returns the only gap that a rescale may add, if it is among those that it has asked for.
func scatteredGaps(asked []replica.InputGap) []replica.InputGap {
	if gap := (replica.InputGap{Cause: replica.GapScattered}); slices.Contains(asked, gap) {
		return []replica.InputGap{gap}
	}
	return nil
}

// withPriorGaps gives a state that returns to its copy the gaps of that copy, and takes away those of its emptying.
func withPriorGaps(before, after map[string][]replica.InputGap) {
	wasEmptied := func(g replica.InputGap) bool { return g.Cause == replica.GapDropped || g.Cause == replica.GapEmptied }
	for component, gaps := range maps.Clone(before) {
		_, original, isPrior := stateapi.ParsePrior(component)
		if _, returns := after[original]; isPrior && returns {
			before[original] = replica.JoinGaps(slices.DeleteFunc(before[original], wasEmptied), gaps)
		}
	}
}

// importedGaps returns the gaps of an imported state, from those in its export (relay.CutState.Gaps). The input since the export counts as
// missing only if the import replaces a state. An export of an older release does not say since when.
func importedGaps(exported []replica.InputGap, replaces bool) []replica.InputGap {
	gaps := slices.Clone(exported[:min(len(exported), maxExportedGaps)])
	for i := range gaps {
		if len(gaps[i].Cause) > maxCause {
			gaps[i].Cause = replica.GapSeveral
		}
	}
	isSinceExport := func(g replica.InputGap) bool { return g.Cause == replica.GapImported && g.IsOpen() }
	switch {
	case !replaces:
		gaps = slices.DeleteFunc(gaps, isSinceExport)
	case !slices.ContainsFunc(gaps, isSinceExport):
		gaps = append(gaps, replica.InputGap{Cause: replica.GapImported})
	}
	return replica.JoinGaps(gaps)
}
