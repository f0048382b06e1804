// SPDX-License-Identifier: Apache-2.0

package container

// This file ties a worker to its control group, which limits its memory and CPU.

import (
	"fmt"
	"math"
	"time"

	"github.com/gust-stream/gust/supervisor/internal/cgroup"
	"github.com/gust-stream/gust/thrift/storm"
)

// request returns the resources that the worker's group is sized for.
func (c Command) request() cgroup.Request {
	m := c.memory()
	r := cgroup.Request{MemoryMB: m.heap + m.offHeap}
	if c.Resources != nil {
		r.CPU = int64(math.Ceil(c.Resources.GetCPU()))
	}
	return r
}

// InstallationRequest returns the resources for the installation of a worker's dependencies. They are the worker's own, but a small worker's
// would not be enough for pip.
func (c Command) InstallationRequest() cgroup.Request {
	const leastMB = 1024
	const oneCore = 100
	own := c.request()
	return cgroup.Request{MemoryMB: max(own.MemoryMB, leastMB), CPU: max(own.CPU, oneCore)}
}

// Limit sets the worker's limits for these resources, unless they are in force already. It does nothing without Config.Groups.
func (w *Worker) Limit(topology Topology, resources *storm.WorkerResources) {
	w.group.Limit(Command{Topology: topology, Resources: resources}.request())
}

// OutOfMemory describes how the kernel has killed the worker or one of its children for lack of memory, or returns "".
func (w *Worker) OutOfMemory() string { return w.named(w.group.Killed()) }

// Overuse returns why the worker must be stopped for the memory that it uses under its assignment, or "".
func (w *Worker) Overuse(a *storm.LocalAssignment, now time.Time) string {
	return w.named(w.group.Overuse(a.TopologyID, a.GetTotalNodeShared(), now))
}

// named makes the worker the subject of a phrase, unless that is empty.
func (w *Worker) named(phrase string) string {
	if phrase == "" {
		return ""
	}
	return fmt.Sprintf("worker %s %s", w.id, phrase)
}
