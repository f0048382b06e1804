// SPDX-License-Identifier: Apache-2.0

// The checks of the options of a rebalance.

package admission

import (
	"cmp"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// AdaptToDataflow refuses the options of a rebalance that a dataflow cannot follow. If they have no wait, it sets that to zero, because
// tasks move at a checkpoint and so nothing has to drain. It does nothing for other topologies.
func AdaptToDataflow(t *model.Topology, o *storm.RebalanceOptions) error {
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

// CheckResources refuses resource overrides that no worker could be given. confOverrides are those of the same rebalance, or "".
func (c *Checker) CheckResources(t *model.Topology, overrides map[string]map[string]float64, confOverrides string) error {
	for id, resources := range overrides {
		if t.Code.User.Spouts[id] == nil && t.Code.User.Bolts[id] == nil {
			return apierr.Invalid("Topology %s has no spout or bolt %s whose resources could be changed; those of ackers and metrics consumers are set in the conf",
				t.Name(), id)
		}
		for name, value := range resources {
			if !(value >= 0) { // NaN too
				return apierr.Invalid("Resource %s of component %s must not be negative, it is %v", name, id, value)
			}
		}
	}
	user, err := topology.OverrideResources(t.Code.User, overrides)
	if err != nil {
		return apierr.AsInvalid(err)
	}
	changed, err := config.ParseJSON([]byte(cmp.Or(confOverrides, "{}")))
	if err != nil {
		return apierr.AsInvalid(err)
	}
	conf := config.Merge(t.Code.Conf, changed)
	return cmp.Or(topology.CheckHeap(conf, c.Conf, user), c.checkRequests(conf, user))
}

// FixedKeys returns the keys that Nimbus removes from the overrides of a rebalance.
func (c *Checker) FixedKeys() []string {
	if c.Conf.Bool(config.StormTopologyClasspathBeginningEnabled, false) {
		return notOverridden()
	}
	return append(notOverridden(), config.TopologyClasspathBeginning)
}

// notOverridden are the keys that a rebalance may not set.
func notOverridden() []string {
	return []string{
		config.GustStormVersion,
		config.TopologySubmitterPrincipal, config.TopologySubmitterUser, config.StormZookeeperSuperACL, config.StormZookeeperTopologyAuthScheme,
		config.StormZookeeperTopologyAuthPayload, config.StormLocalHostname, config.StormWorkersArtifactsDir, config.StormId, config.TopologyName,
		config.TopologyUsers, config.StormCgroupHierarchyDir, config.WorkerMetrics, config.GustTopologySites,
	}
}
