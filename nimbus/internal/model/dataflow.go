// SPDX-License-Identifier: Apache-2.0

// The stages and replicas of a topology that is a dataflow.

package model

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// RackMeta is the entry of supervisor.scheduler.meta with which a supervisor names its rack.
const RackMeta = "gust.rack"

// IsDataflow reports whether the topology is a dataflow whose blobs could be read.
func (t *Topology) IsDataflow() bool { return t.Replicas > 0 }

// ReplicaOf returns the replica of the dataflow to which an executor belongs, counted from 0.
func (t *Topology) ReplicaOf(id storm.ExecutorID) int { return t.Stages[SchedulerExecutor(id)].Replica }

// NodesOfReplica returns the supervisors on which a replica of the dataflow has workers.
func (t *Topology) NodesOfReplica(replica int) map[string]bool {
	nodes := map[string]bool{}
	for id, info := range t.LocalSlots() {
		if t.ReplicaOf(id) == replica {
			nodes[info.Node] = true
		}
	}
	return nodes
}

// setStages derives Stages and Replicas from the code and the executors.
func (t *Topology) setStages() {
	t.Stages, t.Replicas = nil, 0
	if t.Code.Conf.String(config.GustTopologyWorkerEngine, "") != topology.DataflowEngine {
		return
	}
	byComponent := map[string]scheduler.Stage{}
	for i, s := range topology.StagesOf(t.Code.User) {
		replica := min(max(s.Replica, 0), topology.MaxDataflowReplicas-1)
		byComponent[s.Component], t.Replicas = scheduler.Stage{Index: i, Replica: replica}, max(t.Replicas, replica+1)
	}
	t.Stages = make(map[scheduler.Executor]scheduler.Stage, len(t.Components))
	for id, component := range t.Components {
		t.Stages[SchedulerExecutor(id)] = byComponent[component]
	}
}

// StateTypeProblem says why a stage cannot continue from a state with the given label, or returns "".
func StateTypeProblem(label string, s topology.Stage) string {
	if label == "" || label == s.StateLabel {
		return ""
	}
	problem := fmt.Sprintf("has the type %s, and this build needs %s", label, s.StateLabel)
	if s.StateTypes == "" {
		return problem
	}
	needed, migrations := statetype.SplitLines(s.StateTypes)
	var err error
	if start, _, cut := strings.Cut(label, stateapi.LabelCut); cut {
		err = statetype.CompareStart(start, needed)
	} else {
		_, err = statetype.Compare(label, needed, migrations)
	}
	if err != nil {
		return fmt.Sprintf("%s (%v)", problem, err)
	}
	return ""
}

// ReplacementProblem is like StateTypeProblem for a state that the stage was has stored. That tells more than a label, which may be
// shortened and lacks the migrations.
func ReplacementProblem(was, s topology.Stage) string {
	if was.StateLabel == s.StateLabel || was.StateTypes == "" || s.StateTypes == "" {
		return StateTypeProblem(was.StateLabel, s)
	}
	if _, err := statetype.CompareBuilds(was.StateTypes, s.StateTypes); err != nil {
		return fmt.Sprintf("has the type %s, and this build needs %s (%v)", was.StateLabel, s.StateLabel, err)
	}
	return ""
}
