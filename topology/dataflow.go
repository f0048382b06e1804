// SPDX-License-Identifier: Apache-2.0

// This file describes how a dataflow appears as a topology, and refuses the settings with which it cannot run.

package topology

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// DataflowEngine is a dataflow's value of gust.topology.worker.engine. Releases without dataflows refuse it.
const DataflowEngine = "dataflow"

// These keys are written by the dataflow's program, and are not settings.
const (
	// StageKey, in a component's conf, is the name of the stage that the component runs.
	StageKey = "gust.dataflow.stage"
	// ReplicaKey, in a component's conf, is the replica of the dataflow to which the component belongs, counted from 0.
	ReplicaKey = "gust.dataflow.replica"
	// StateLabelKey, in a component's conf, describes the type of the stage's state.
	StateLabelKey = "gust.dataflow.state.label"
	// StateTypesKey, in the conf of a component that can convert the state of an earlier build, has a line with the whole description of its
	// state, and then two with the types of each migration function.
	StateTypesKey = "gust.dataflow.state.types"
	// OperatorsKey, in a component's conf, lists the operators of the stage.
	OperatorsKey = "gust.dataflow.operators"
	// GuaranteeKey, in a component's conf, is "exactly once" or "at least once" for a source or a sink, and otherwise empty.
	GuaranteeKey = "gust.dataflow.guarantee"
	// RemovedKey, in the topology's conf, lists the stages of an earlier build whose state is abandoned.
	RemovedKey = "gust.dataflow.removed"
	// RemovableKey, in the topology's conf, is true if the program's workers also abandon the stages that Nimbus adds to RemovedKey.
	RemovableKey = "gust.dataflow.removable"
)

// Nimbus writes these keys into a dataflow's conf at each submit.
const (
	// IdentityKey has the same value for all submits of one name and owner in one cluster, and for no others.
	IdentityKey = "gust.dataflow.identity"
	// LoadKey changes with each import or rescale of the dataflow's state. It is empty if there was none.
	LoadKey = "gust.dataflow.load"
)

// MaxDataflowReplicas is the highest number of times that a dataflow can run.
const MaxDataflowReplicas = 2

// Stage is a component that runs one replica of a stage of a dataflow.
type Stage struct {
	Component, Name string
	Replica         int
	// Tasks is the number of tasks that the program has declared. Each has an executor and a keyed state of its own.
	Tasks      int32
	StateLabel string
	// StateTypes is the value of StateTypesKey.
	StateTypes string
}

// StageComponent returns the id of the component that runs a replica of a stage. The first replica has the stage's own name, so it
// keeps its state when the number of replicas changes.
func StageComponent(stage string, replica int) string {
	if replica == 0 {
		return stage
	}
	return stage + "@" + strconv.Itoa(replica+1)
}

// StagesOf returns the stages of a dataflow in the order of their task ids, or nil for any other topology.
func StagesOf(t *storm.StormTopology) []Stage {
	var stages []Stage
	for _, c := range components(t) {
		if c.common == nil || !strings.Contains(c.common.GetJSONConf(), StageKey) {
			continue
		}
		own, _ := c.conf() // System refuses a conf that cannot be read
		if name := own.String(StageKey, ""); name != "" {
			stages = append(stages, Stage{
				Component: c.id, Name: name, Replica: int(own.Int(ReplicaKey, 0)), Tasks: c.executors(), StateLabel: own.String(StateLabelKey, ""),
				StateTypes: own.String(StateTypesKey, ""),
			})
		}
	}
	return stages
}

// DataflowReplicas returns the number of replicas that the stages belong to.
func DataflowReplicas(stages []Stage) int {
	replicas := 0
	for _, s := range stages {
		replicas = max(replicas, s.Replica+1)
	}
	return replicas
}

// CheckDataflow refuses a dataflow that cannot run with a conf, and a topology that only claims to be a dataflow. conf is the
// topology's own or its saved conf, and t may be a system topology.
func CheckDataflow(conf config.Conf, t *storm.StormTopology) error {
	stages, engine := StagesOf(t), conf.String(config.GustTopologyWorkerEngine, "")
	switch {
	case stages == nil && engine == DataflowEngine:
		return invalid("%s is %s, but the topology is not a dataflow; it must be auto, java or go", config.GustTopologyWorkerEngine, engine)
	case stages == nil:
		return nil
	case engine != DataflowEngine:
		return invalid("A dataflow runs only on workers of its own program, so %s cannot be changed to '%s'", config.GustTopologyWorkerEngine, engine)
	}
	if err := checkDataflowSites(conf, t, stages); err != nil {
		return err
	}
	if key, why := unsupportedByDataflows(conf); key != "" {
		return invalid("A dataflow cannot run with this value of %s: %s", key, why)
	}
	if replicas := DataflowReplicas(stages); conf.Int(config.TopologyWorkers, int64(replicas)) < int64(replicas) {
		return invalid("A dataflow with %d replicas needs at least as many workers, but %s is lower", replicas, config.TopologyWorkers)
	}
	for _, c := range components(t) {
		if !isSystem(c.id) && c.id != BorderID && !slices.ContainsFunc(stages, func(s Stage) bool { return s.Component == c.id }) {
			return invalid("Component %s is not a stage of the dataflow, and a dataflow's workers run nothing else", c.id)
		}
	}
	for _, s := range stages {
		if limit := conf.Int(config.TopologyMaxTaskParallelism, int64(s.Tasks)); limit < int64(s.Tasks) {
			return invalid("Operator %s has %d tasks, but %s is %d", s.Name, s.Tasks, config.TopologyMaxTaskParallelism, limit)
		}
	}
	return nil
}

// unsupportedByDataflows returns the first key that asks for something that dataflows cannot do, and the reason.
func unsupportedByDataflows(conf config.Conf) (key, why string) {
	consumers, _ := conf[config.TopologyMetricsConsumerRegister].([]any)
	for _, rule := range []struct {
		key    string
		broken bool
		why    string
	}{
		{config.TopologyAckerExecutors, conf.Int(config.TopologyAckerExecutors, 0) != 0, "it takes checkpoints, and has no ackers"},
		{config.TopologyEventloggerExecutors, conf.Int(config.TopologyEventloggerExecutors, 0) != 0, "it sends no tuples to event loggers"},
		{config.TopologyMetricsConsumerRegister, len(consumers) > 0, "it sends no tuples to metrics consumers"},
		{config.GustTopologyCopies, len(conf.Map(config.GustTopologyCopies)) > 0, "it has no helper instances"},
		{config.GustTopologySplitHeadroom, conf.Int(config.GustTopologySplitHeadroom, 1) != 1, "its program sets the number of tasks"},
		{config.GustStateOnChange, conf.String(config.GustStateOnChange, "refuse") != "refuse", "dropping one operator's state would make its results wrong"},
	} {
		if rule.broken {
			return rule.key, rule.why
		}
	}
	return "", ""
}
