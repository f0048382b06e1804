// SPDX-License-Identifier: Apache-2.0

// This file checks a slide against the free resources of its target.

package multisite

import (
	"fmt"

	"github.com/gust-stream/gust/topology"
)

// Room is the sum of the memory and CPU that a site's supervisors have not assigned to workers.
type Room struct {
	MemoryMB float64 `json:"memory_mb"`
	// CPU is in percent of a core.
	CPU float64 `json:"cpu"`
}

// Lacks says which resource the target site lacks for the tasks of a slide, or returns "". requests has the resources that one executor of
// each component asks for, and executors has each component's number of executors. A nil Room lacks nothing.
func (r *Room) Lacks(p Plan, s Slide, requests topology.Requests, executors map[string]int32) string {
	if r == nil {
		return ""
	}
	var need Room
	from, there := p.TasksIn(s.From), p.TasksIn(s.To)
	for _, c := range p.Components {
		if !s.concerns(p.Placement, c) {
			continue
		}
		tasks := c.Tasks() - there[c.ID]
		if s.From != "" {
			tasks = from[c.ID]
		}
		if s.Tasks > 0 {
			tasks = min(tasks, s.Tasks)
		}
		n := float64((tasks*min(max(int(executors[c.ID]), 1), c.Tasks()) + c.Tasks() - 1) / c.Tasks())
		need.MemoryMB, need.CPU = need.MemoryMB+n*requests[c.ID].Memory(), need.CPU+n*requests[c.ID].CPU
	}
	switch {
	case need.MemoryMB > r.MemoryMB:
		return fmt.Sprintf("has %.0f MB of memory left, and the tasks request %.0f MB", r.MemoryMB, need.MemoryMB)
	case need.CPU > r.CPU:
		return fmt.Sprintf("has %.0f %% CPU left, and the tasks request %.0f %%", r.CPU, need.CPU)
	}
	return ""
}
