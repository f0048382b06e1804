// SPDX-License-Identifier: Apache-2.0

package engine

// This file tells the tasks of a source how far the slowest of them has come in event time, so that the others do not read far ahead of it.
//
// The figure is only advice, and is in no checkpoint. A worker sends it when it has changed, at most once in alignInterval. A task that waits
// for it is stepped when it has grown enough, or when no task is behind any more.

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

const alignInterval = 5 * time.Millisecond

// alignment is what an attempt knows about that. Its slices are indexed by stage, and have progress.End where no task is behind.
type alignment struct {
	// allSlowest covers all workers, ownSlowest this one, and toldSlowest is what the others were last sent, at the time toldAt.
	allSlowest, ownSlowest, toldSlowest []int64
	toldAt                              time.Time
	// realign says that a task or a worker has reported another figure.
	realign bool
}

func (a *attempt) expectAlignment() {
	none := func() []int64 { return slices.Repeat([]int64{progress.End}, len(a.stages)) }
	a.alignment = alignment{allSlowest: none(), ownSlowest: none(), toldSlowest: none()}
	for _, m := range a.members {
		m.slowest = none()
	}
}

// paced takes in the pace of a source task.
func (a *attempt) paced(t *task) {
	a.realign = a.realign || t.status.Pace != t.pace || t.status.Pace.Waits
	t.pace = t.status.Pace
}

func (e *Engine) alignSources(a *attempt) {
	if a.realign {
		a.realign = false
		a.findSlowest()
		for _, t := range a.sources {
			if t.pace.Waits && a.allSlowest[t.stage.index] >= t.pace.Until {
				t.pace.Waits = false
				t.wantsStep = true
				e.consider(t)
			}
		}
	}
	if len(a.members) == 0 || slices.Equal(a.ownSlowest, a.toldSlowest) || !e.due(a.toldAt.Add(alignInterval)) {
		return
	}
	for stage, own := range a.ownSlowest {
		for i := 0; i < len(a.members) && own != a.toldSlowest[stage]; i++ {
			e.send(a.members[i].peer, kindSlowest, binary.LittleEndian.AppendUint64(binary.AppendUvarint(nil, uint64(stage)), uint64(own)))
		}
	}
	copy(a.toldSlowest, a.ownSlowest)
	a.toldAt = e.now
}

func (a *attempt) findSlowest() {
	for stage := range a.ownSlowest {
		a.ownSlowest[stage] = progress.End
	}
	for _, t := range a.sources {
		if t.pace.Behind {
			a.ownSlowest[t.stage.index] = min(a.ownSlowest[t.stage.index], t.pace.At)
		}
	}
	copy(a.allSlowest, a.ownSlowest)
	for _, m := range a.members {
		for stage, theirs := range m.slowest {
			a.allSlowest[stage] = min(a.allSlowest[stage], theirs)
		}
	}
}

var _ graph.Aligner = (*instance)(nil)

// Slowest implements graph.Aligner.
func (o *instance) Slowest() int64 { return o.task.turn.slowest }
