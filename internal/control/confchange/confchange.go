// SPDX-License-Identifier: Apache-2.0

// This file lists the keys that concern only some workers or none, and compares confs and topologies.

package confchange

import (
	"bytes"
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// scope says who uses a key.
type scope int

const (
	allWorkers scope = iota
	javaWorkers
	spoutWorkers
	// requests are the keys of resource requests. They reach a worker through its assignment, which restarts it if its total changes.
	requests
	placement
	nimbusOnly
)

func scopeOf(key string) scope {
	switch key {
	case config.TopologyWorkerChildopts, config.TopologyWorkerGcChildopts:
		return javaWorkers
	case config.TopologyMaxSpoutPending:
		return spoutWorkers
	case config.TopologyComponentResourcesMap,
		config.TopologyComponentCpuPcorePercent, config.TopologyComponentResourcesOnheapMemoryMb, config.TopologyComponentResourcesOffheapMemoryMb,
		config.TopologyAckerCpuPcorePercent, config.TopologyAckerResourcesOnheapMemoryMb, config.TopologyAckerResourcesOffheapMemoryMb,
		config.TopologyMetricsConsumerCpuPcorePercent, config.TopologyMetricsConsumerResourcesOnheapMemoryMb,
		config.TopologyMetricsConsumerResourcesOffheapMemoryMb:
		return requests
	case config.TopologySchedulerStrategy, config.TopologySchedulerFavoredNodes, config.TopologySchedulerUnfavoredNodes,
		config.TopologyRasConstraints, config.TopologyRasAckerExecutorsPerWorker, config.TopologyRasOrderExecutorsByProximityNeeds,
		config.TopologyRasOneComponentPerWorker, config.TopologyRasOneExecutorPerWorker,
		config.TopologySpreadComponents, config.TopologyIsolateMachines, config.TopologyWorkerMaxHeapSizeMb:
		return placement
	case config.TopologyPriority, config.TopologyRasConstraintMaxStateSearch, config.TopologyRasConstraintMaxTimeSecs,
		config.TopologyMinReplicationCount, config.TopologyMaxReplicationWaitTimeSec, config.GustStragglerPolicy, config.GustRebalanceReplayEarly,
		config.GustTopologyUpdate:
		return nimbusOnly
	}
	return allWorkers
}

// Keys are the keys of a conf whose values change.
type Keys []string

// Between returns the keys in which two confs differ, in order. A null differs from a missing key, because it hides the cluster's value.
func Between(old, next config.Conf) Keys {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(config.Merge(old, next))), func(key string) bool {
		before, had := old[key]
		after, has := next[key]
		a, err := config.Conf{key: before}.JSON()
		b, err2 := config.Conf{key: after}.JSON()
		return had == has && err == nil && err2 == nil && bytes.Equal(a, b)
	})
}

// Worker describes what a worker runs.
type Worker struct{ Java, Spout bool }

// Restart reports whether such a worker must restart to get the new values.
func (k Keys) Restart(w Worker) bool {
	return k.has(allWorkers) || w.Java && k.has(javaWorkers) || w.Spout && k.has(spoutWorkers)
}

// RestartAll reports whether every worker must restart.
func (k Keys) RestartAll() bool { return k.has(allWorkers) }

// RestartAny reports whether there is a kind of worker that must restart.
func (k Keys) RestartAny() bool { return k.Restart(Worker{Java: true, Spout: true}) }

// ChangePlacement reports whether the resource-aware scheduler must place the topology from scratch to apply the new values.
func (k Keys) ChangePlacement() bool { return k.has(placement) }

func (k Keys) has(s scope) bool {
	return slices.ContainsFunc(k, func(key string) bool { return scopeOf(key) == s })
}

// OnlyRequestsDiffer reports whether two topologies are equal apart from their components' resource requests. It modifies both.
func OnlyRequestsDiffer(a, b *storm.StormTopology) bool {
	first, ok := takeApart(a)
	second, ok2 := takeApart(b)
	return ok && ok2 && reflect.DeepEqual(first, second) && reflect.DeepEqual(a, b)
}

// part holds what cannot be compared within a component: its conf is JSON text, and its inputs have pointers as keys.
type part struct {
	conf   config.Conf
	inputs map[[2]string]*storm.Grouping
}

// takeApart moves each component's conf, without the requests, and its inputs out of a topology. It returns false if one cannot be read.
func takeApart(t *storm.StormTopology) (map[string]part, bool) {
	commons, parts := map[string]*storm.ComponentCommon{}, map[string]part{}
	for id, spout := range t.Spouts {
		commons[id] = spout.Common
	}
	for id, bolt := range t.Bolts {
		commons[id] = bolt.Common
	}
	for id, common := range commons {
		if common == nil {
			return nil, false
		}
		conf, err := config.ParseJSON([]byte(cmp.Or(common.GetJSONConf(), "{}")))
		if err != nil {
			return nil, false
		}
		maps.DeleteFunc(conf, func(key string, _ any) bool { return scopeOf(key) == requests })
		parts[id] = part{conf, map[[2]string]*storm.Grouping{}}
		for from, grouping := range common.Inputs {
			parts[id].inputs[[2]string{from.GetComponentId(), from.GetStreamId()}] = grouping
		}
		common.JSONConf, common.Inputs = nil, nil
	}
	return parts, true
}
