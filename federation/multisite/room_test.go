// SPDX-License-Identifier: Apache-2.0

package multisite_test

import (
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/topology"
)

func TestASlideNeedsTheResourcesOfItsExecutors(t *testing.T) {
	t.Parallel()
	plan := multisite.Plan{
		Components: []multisite.Component{{ID: "count", First: 1, Last: 4}},
		Placement:  multisite.Placement{Members: []string{"eu", "us"}, Sites: map[string][]string{"count": {"eu"}}},
	}
	for _, c := range []struct {
		room  *multisite.Room
		tasks int
		want  string
	}{
		{nil, 0, ""},
		{&multisite.Room{MemoryMB: 500, CPU: 50}, 2, ""},
		{&multisite.Room{MemoryMB: 500, CPU: 100}, 3, "has 500 MB of memory left, and the tasks request 1000 MB"},
		{&multisite.Room{MemoryMB: 1000, CPU: 50}, 0, "has 50 % CPU left, and the tasks request 100 %"},
	} {
		slide := multisite.Slide{Component: "count", To: "us", Tasks: c.tasks}
		if got := c.room.Lacks(plan, slide, topology.Requests{"count": {OnHeap: 500, CPU: 50}}, map[string]int32{"count": 2}); got != c.want {
			t.Errorf("%d tasks into %+v: %q", c.tasks, c.room, got)
		}
	}
}
