// SPDX-License-Identifier: Apache-2.0

package span_test

import (
	"testing"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/topology"
)

func TestASlideNeedsTheResourcesOfItsExecutors(t *testing.T) {
	t.Parallel()
	plan := span.Plan{
		Components: []span.Component{{ID: "count", First: 1, Last: 4}},
		Placement:  span.Placement{Members: []string{"eu", "us"}, Sites: map[string][]string{"count": {"eu"}}},
	}
	for _, c := range []struct {
		room  *span.Room
		tasks int
		want  string
	}{
		{nil, 0, ""},
		{&span.Room{MemoryMB: 500, CPU: 50}, 2, ""},
		{&span.Room{MemoryMB: 500, CPU: 100}, 3, "has 500 MB of memory left, and the tasks request 1000 MB"},
		{&span.Room{MemoryMB: 1000, CPU: 50}, 0, "has 50 % CPU left, and the tasks request 100 %"},
	} {
		slide := span.Slide{Component: "count", To: "us", Tasks: c.tasks}
		if got := c.room.Lacks(plan, slide, topology.Requests{"count": {OnHeap: 500, CPU: 50}}, map[string]int32{"count": 2}); got != c.want {
			t.Errorf("%d tasks into %+v: %q", c.tasks, c.room, got)
		}
	}
}
