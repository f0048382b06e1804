// SPDX-License-Identifier: Apache-2.0

// The rebalances that a dataflow allows.

package nimbus

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// adaptToDataflow refuses the options of a rebalance that a dataflow cannot follow. If they have no wait, it sets that to zero, because
// tasks move at a checkpoint and so nothing has to drain. It does nothing for other topologies.
func adaptToDataflow(t *model.Topology, o *storm.RebalanceOptions) error {
	if !t.IsDataflow() {
		return nil
	}
	for _, component := range slices.Sorted(maps.Keys(o.NumExecutors)) {
		if tasks := t.TaskCount(component); tasks > 0 && o.NumExecutors[component] != tasks {
			return apierr.Invalid("Topology %s is a dataflow, so the number of executors of %s cannot change: each of its %d tasks has state of its own, and "+
				"they already share all cores of their workers. Change the number of workers instead", t.Name(), component, tasks)
		}
	}
	if workers := int(o.GetNumWorkers()); workers > 0 && (workers < t.Replicas || workers > len(t.Executors)) {
		return apierr.Invalid("Dataflow %s can have from %d to %d workers, which is one for each replica to one for each task, but %d were asked for",
			t.Name(), t.Replicas, len(t.Executors), workers)
	}
	if o.WaitSecs == nil {
		o.WaitSecs = new(int32(0))
	}
	return nil
}
