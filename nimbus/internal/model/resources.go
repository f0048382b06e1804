// SPDX-License-Identifier: Apache-2.0

// The memory that a topology's workers share on each supervisor.

package model

import "github.com/gust-stream/gust/thrift/storm"

// NodeSharedMemory returns, by supervisor, the off-heap memory in MB that the topology's workers share there under an assignment, which
// may be nil. It does not rely on the assignment's own field for that, because Storm leaves it empty.
func (t *Topology) NodeSharedMemory(a *storm.Assignment) map[string]float64 {
	if a == nil || len(t.Code.User.SharedMemory) == 0 {
		return nil
	}
	sums, counted := map[string]float64{}, map[[2]string]bool{}
	for id, info := range a.ExecutorNodePort {
		for _, name := range t.Code.User.ComponentToSharedMemory[t.Components[id]] {
			region, key := t.Code.User.SharedMemory[name], [2]string{info.Node, name}
			if region != nil && region.GetOffHeapNode() > 0 && !counted[key] {
				counted[key] = true
				sums[info.Node] += region.GetOffHeapNode()
			}
		}
	}
	return sums
}
