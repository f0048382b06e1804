// SPDX-License-Identifier: Apache-2.0

package crossing

// This file keeps a change of the key groups from reordering a key's records.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// RequireDrained wraps the rescaler of a stage. If that is an outbox with several tasks, the result refuses a state that has entries,
// because a key's later records would take another task and could overtake them.
func RequireDrained(part *graph.Graph, stage string, r graph.Rescaler) graph.Rescaler {
	for i := range part.Stages {
		if s := &part.Stages[i]; s.Name == stage && s.IsOutbox() && s.Tasks > 1 {
			return drained{r, s.Border}
		}
	}
	return r
}

type drained struct {
	graph.Rescaler
	border *graph.Border
}

func (d drained) Survey(task int, key, value []byte) error {
	if len(key) > 0 && key[0] == entryPrefix {
		return fmt.Errorf("%q has entries that site %s has not acknowledged; submit the previous build, deactivate it, "+
			"wait until the edge has no backlog, kill it, and rescale again", d.border.Outbox, d.border.To)
	}
	return d.Rescaler.Survey(task, key, value)
}
