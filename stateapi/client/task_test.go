// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"testing"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

// TestDefinitionOf shifts task ids by giving another component more tasks. Each state must stay with its task.
func TestDefinitionOf(t *testing.T) {
	t.Parallel()
	want := stateapi.Definition{
		Topology: "words", Owner: "ann", Component: "count", Task: 1,
		Tasks: 3, Shards: 8, Encoder: "bytes",
	}
	for first := range int32(4) {
		ctx := component.Context{
			Conf:      map[string]any{"topology.name": "words", "topology.submitter.user": "ann", "gust.state.shards": int64(8)},
			Component: "count", Task: first + 1, Tasks: map[int32]string{first: "count", first + 1: "count", first + 2: "count", first + 3: "split"},
		}
		for task := range first {
			ctx.Tasks[task] = "acker"
		}
		if d, err := client.DefinitionOf(&ctx); d != want || err != nil {
			t.Errorf("behind %d others: %+v, %v", first, d, err)
		}
	}
}
