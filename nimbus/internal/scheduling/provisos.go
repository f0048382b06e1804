// SPDX-License-Identifier: Apache-2.0

// Keeping the early replacement of one worker from restarting another, which would lose results.

package scheduling

import (
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

// scheduleWithProvisos is scheduleAroundTarget, except that executors stay where they are if their placement breaks a model.Proviso.
func (sl *Loop) scheduleWithProvisos(in *scheduler.Input, topologies []*model.Topology, j model.Verdict) (scheduler.Output, error) {
	whole := *in
	out, err := sl.scheduleAroundTarget(in, topologies, j)
	if err != nil {
		return out, err
	}
	again := false
	for i, t := range topologies {
		p, exists := j.Provisos[t.ID]
		if !exists || !breaks(p, t, out.Topologies[i]) {
			continue
		}
		again = true
		current := whole.Topologies[i].Current
		for k := range current {
			current[k].Alive = current[k].Alive || p.Early[executorID(current[k].Executor)]
		}
	}
	if !again {
		return out, nil
	}
	*in = whole
	return sl.scheduleAroundTarget(in, topologies, j)
}

// breaks reports whether an outcome changes the executors of a spared worker.
func breaks(p model.Proviso, t *model.Topology, out scheduler.Outcome) bool {
	if !out.Changed {
		return false
	}
	before := model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))
	after := model.ExecutorsBySlot(slotsOf(t, out, nil))
	for slot := range p.Spared {
		if !slices.Equal(before[slot], after[slot]) {
			return true
		}
	}
	return false
}
