// SPDX-License-Identifier: Apache-2.0

package host

// This file declares a dataflow as a Storm topology.

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// A worker's memory allowance is twice its cache, which leaves room for checkpoints and garbage, plus baseMB, plus taskMB for each task.
const (
	defaultCacheMB = 256
	baseMB         = 128
	taskMB         = 2
	// sharedRegion names the part that does not depend on the number of tasks.
	sharedRegion = "dataflow"
	// taskCPU is each task's request in percent of a core, so that 32 key groups ask for about one core.
	taskCPU = 3
	// killWaitSecs is how long a kill or a rebalance waits with paused sources. The last checkpoint does not depend on it.
	killWaitSecs = 3
	// stream is the stream on which Storm's pages show each stage's output.
	stream = "default"
)

// Job is a dataflow that is ready to run. It is the runtime of the dataflow's topology.
type Job struct {
	// Graph is nil if Err says why the dataflow is not valid.
	Graph *graph.Graph
	Err   error
	// LocalOnly says why the dataflow cannot run on a cluster, or is nil.
	LocalOnly error
	// Conf is the configuration that spouts and bolts see in a local run.
	Conf map[string]any
}

var _ component.Runtime = (*Job)(nil)

// CheckForCluster returns the reason why the job must not be submitted, or nil.
func (j *Job) CheckForCluster() error { return cmp.Or(j.Err, j.LocalOnly) }

// Topology returns the job's topology, with workers for each replica or site.
func (j *Job) Topology(name string, workers int) *component.Topology {
	t := component.NewRuntimeTopology(name, j)
	if j.Err != nil {
		return t
	}
	tasks := 0
	for _, part := range j.Graph.Running() {
		own := 0
		for _, s := range part.Stages {
			own += s.Tasks
		}
		tasks = max(tasks, own)
	}
	t.Workers(workers * j.Graph.Replicas).Ackers(0).MessageTimeout(killWaitSecs)
	t.Set(config.GustTopologyWorkerEngine, topology.DataflowEngine)
	t.Set(config.TopologyComponentResourcesOnheapMemoryMb, taskMB).Set(config.TopologyComponentCpuPcorePercent, taskCPU)
	t.Set(config.TopologyWorkerMaxHeapSizeMb, j.sharedMB()+float64(tasks*taskMB))
	t.Set(topology.RemovableKey, true).Set(topology.ResumableKey, true)
	if len(j.Graph.Removed) > 0 {
		t.Set(topology.RemovedKey, j.Graph.Removed)
	}
	// These keys override what a cluster may have set for all its topologies.
	t.Set(config.TopologyEventloggerExecutors, 0).Set(config.TopologyMetricsConsumerRegister, []any{})
	t.Set(config.GustTopologySplitHeadroom, 1).Set(config.GustStateOnChange, "refuse")
	placeParts(t, j.Graph)
	return t
}

func (j *Job) sharedMB() float64 {
	cacheMB := int64(defaultCacheMB)
	if j.Graph.Memory > 0 {
		cacheMB = (j.Graph.Memory-1)>>20 + 1
	}
	return float64(2*cacheMB + baseMB)
}

// Storm implements component.Runtime. Sources are spouts and all other stages are bolts. The groupings only draw the edges.
func (j *Job) Storm(conf map[string]any) (*storm.StormTopology, error) {
	if j.Err != nil {
		return nil, j.Err
	}
	text, err := json.Marshal(conf)
	if err != nil {
		return nil, fmt.Errorf("conf of dataflow %q: %w", j.Graph.Name, err)
	}
	parsed, err := config.ParseJSON(text)
	if err != nil {
		return nil, fmt.Errorf("conf of dataflow %q: %w", j.Graph.Name, err)
	}
	t := &storm.StormTopology{
		Spouts: map[string]*storm.SpoutSpec{}, Bolts: map[string]*storm.Bolt{}, StateSpouts: map[string]*storm.StateSpoutSpec{},
		SharedMemory:            map[string]*storm.SharedMemory{sharedRegion: {Name: sharedRegion, OnHeap: new(j.sharedMB())}},
		ComponentToSharedMemory: map[string][]string{},
	}
	for _, part := range j.Graph.Running() {
		if err := declare(t, part); err != nil {
			return nil, err
		}
	}
	if err := topology.CheckDataflow(parsed, t); err != nil {
		if invalid, ok := errors.AsType[*storm.InvalidTopologyException](err); ok {
			err = errors.New(invalid.Msg)
		}
		return nil, err
	}
	return t, nil
}

// declare adds the components of a dataflow, or of one site's part.
func declare(t *storm.StormTopology, g *graph.Graph) error {
	// Only a Java worker runs this command, which then says that it cannot.
	object := &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "sh", Script: component.Binary + ".sh"}}
	for replica := range g.Replicas {
		for i, s := range g.Stages {
			id := topology.StageComponent(s.Name, replica)
			common, err := common(g, i, replica)
			if err != nil {
				return err
			}
			if t.ComponentToSharedMemory[id] = []string{sharedRegion}; isSpout(&s) {
				t.Spouts[id] = &storm.SpoutSpec{SpoutObject: object, Common: common}
			} else {
				t.Bolts[id] = &storm.Bolt{BoltObject: object, Common: common}
			}
		}
	}
	return nil
}

// common describes the component of one replica of a stage.
func common(g *graph.Graph, stage, replica int) (*storm.ComponentCommon, error) {
	s := &g.Stages[stage]
	own := map[string]any{
		config.TopologyTasks: s.Tasks, topology.StageKey: s.Name, topology.ReplicaKey: replica, topology.StateLabelKey: labelOf(s),
		topology.OperatorsKey: s.Operators, topology.GuaranteeKey: s.Guarantee,
	}
	if s.Convert != nil {
		own[topology.StateTypesKey] = statetype.JoinLines(s.StateType, s.Migrations)
	}
	c := &storm.ComponentCommon{
		Inputs: map[*storm.GlobalStreamId]*storm.Grouping{}, Streams: map[string]*storm.StreamInfo{}, ParallelismHint: new(int32(s.Tasks)),
	}
	describeSite(g, s, own, c)
	conf, err := json.Marshal(own)
	if err != nil {
		return nil, fmt.Errorf("conf of operator %q: %w", s.Name, err)
	}
	c.JSONConf = new(string(conf))
	seen := map[int]bool{}
	for _, e := range g.Edges {
		if e.From == stage {
			c.Streams[stream] = &storm.StreamInfo{OutputFields: []string{"key", "value"}}
		}
		if e.To != stage || seen[e.From] {
			continue
		}
		seen[e.From] = true
		grouping := &storm.Grouping{Fields: []string{"key"}}
		if e.Routing == graph.Forward {
			grouping = &storm.Grouping{LocalOrShuffle: storm.NewNullStruct()}
		}
		c.Inputs[&storm.GlobalStreamId{ComponentId: topology.StageComponent(g.Stages[e.From].Name, replica), StreamId: stream}] = grouping
	}
	return c, nil
}

// labelOf returns a stage's StateType in a form that is neither empty nor longer than stateapi.MaxLabel.
func labelOf(s *graph.Stage) string {
	const hashLength = 8
	switch text := s.StateType; {
	case text == "":
		return "none"
	case len(text) <= stateapi.MaxLabel:
		return text
	default:
		sum := sha256.Sum256([]byte(text))
		suffix := fmt.Sprintf("%s%x)", stateapi.LabelCut, sum[:hashLength])
		return strings.ToValidUTF8(text[:stateapi.MaxLabel-len(suffix)], "") + suffix
	}
}
