// SPDX-License-Identifier: Apache-2.0

// This file generates cases for the resource-aware scheduler.

package schedulertest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// The packages of Storm's strategies.
const (
	Strategies = "org.apache.storm.scheduler.resource.strategies.scheduling."
	Priorities = "org.apache.storm.scheduler.resource.strategies.priority."
)

// Part describes one spout or bolt of the topology that Chain builds.
type Part struct {
	Name      string
	Executors int32
	// Resources holds the requests of each executor under their short names, such as onheap.memory.mb.
	Resources map[string]float64
}

// Chain returns a topology whose first part is a spout, and in which each further part is a bolt that reads from the previous part.
func Chain(parts ...Part) *storm.StormTopology {
	t := &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{}, Bolts: map[string]*storm.Bolt{}, StateSpouts: map[string]*storm.StateSpoutSpec{}}
	object := &storm.ComponentObject{SerializedJava: []byte{0xac, 0xed, 0, 5}}
	for i, p := range parts {
		c := &storm.ComponentCommon{
			Inputs: map[*storm.GlobalStreamId]*storm.Grouping{}, ParallelismHint: &p.Executors,
			Streams: map[string]*storm.StreamInfo{"default": {OutputFields: []string{"key"}}},
		}
		if text, err := json.Marshal(map[string]any{config.TopologyComponentResourcesMap: p.Resources}); err == nil && p.Resources != nil {
			c.JSONConf = new(string(text))
		}
		if i == 0 {
			t.Spouts[p.Name] = &storm.SpoutSpec{SpoutObject: object, Common: c}
			continue
		}
		c.Inputs[&storm.GlobalStreamId{ComponentId: parts[i-1].Name, StreamId: "default"}] = &storm.Grouping{Shuffle: &storm.NullStruct{}}
		t.Bolts[p.Name] = &storm.Bolt{BoltObject: object, Common: c}
	}
	return t
}

// LargeResourceCase returns an empty cluster in racks of 40 hosts, and topologies of ten users with about 40 executors each. With 1,000
// supervisors and 300 topologies, the topologies need about two thirds of the slots.
func LargeResourceCase(supervisors, topologies int) (*ResourceCase, error) {
	c := &ResourceCase{Conf: config.Conf{}}
	for i := range supervisors {
		c.Supervisors = append(c.Supervisors, ResourceSupervisor{
			ID: fmt.Sprintf("sup-%04d", i), Host: fmt.Sprintf("host-%04d", i), Ports: []int32{6700, 6701, 6702, 6703},
			Rack: fmt.Sprintf("rack-%02d", i/40), Resources: map[string]float64{"memory.mb": float64(4096 * (1 + i%2)), "cpu.pcore.percent": 800},
		})
	}
	for i := range topologies {
		t, err := NewResourceTopology(fmt.Sprintf("topology-%d-1700000000", i), fmt.Sprint("user", i%10), int64(1700000000+10*i), config.Conf{}, Chain(
			Part{"spout", 4, nil}, Part{"parse", 12, map[string]float64{"cpu.pcore.percent": float64(20 + 10*(i%4))}},
			Part{"count", 12, map[string]float64{"onheap.memory.mb": float64(96 + 32*(i%3))}}, Part{"store", 6, map[string]float64{"offheap.memory.mb": 256}},
		))
		if err != nil {
			return nil, err
		}
		c.Topologies = append(c.Topologies, t)
	}
	return c, nil
}

// generator builds a random ResourceCase. drawn counts the supervisors and topologies created so far, and makes their names unique.
type generator struct {
	*rand.Rand
	c     *ResourceCase
	drawn int
	users int
	racks bool
}

func pick[T any](g *generator, values ...T) T { return values[g.IntN(len(values))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// GenerateResources returns a small random cluster that is about as large as its topologies need. The cluster has been through a few
// passes, between which topologies were submitted and killed, and supervisors joined and were lost.
func GenerateResources(r *rand.Rand) (*ResourceCase, error) {
	g := &generator{Rand: r, c: &ResourceCase{Conf: config.Conf{}}, users: 1 + r.IntN(3), racks: r.IntN(3) == 0}
	g.drawConf()
	for range 1 + g.IntN(9) {
		g.addSupervisor()
	}
	for rounds := g.IntN(4); ; rounds-- {
		for range 1 + g.IntN(2) {
			if err := g.addTopology(); err != nil {
				return nil, err
			}
		}
		if rounds == 0 {
			return g.c, nil
		}
		in, err := g.c.Input()
		if err != nil {
			return nil, err
		}
		out, err := scheduler.Schedule(in)
		if err != nil {
			return nil, err
		}
		g.shake(AnswerOf(out))
	}
}

func (g *generator) drawConf() {
	conf, pools := g.c.Conf, map[string]any{}
	priority := pick(g, "Default", "Default", "FIFO", "GenericResourceAware")
	// The FIFO strategy gets at most two users, because with more, Storm's order of topologies depends on the sequence of its sort's
	// comparisons.
	if priority == "FIFO" {
		g.users = min(g.users, 2)
	}
	conf[config.ResourceAwareSchedulerPriorityStrategy] = Priorities + priority + "SchedulingPriorityStrategy"
	for u := range g.users {
		if g.oneIn(2) {
			pools[fmt.Sprint("u", u)] = map[string]any{"cpu": pick(g, 0.0, 200, 1000), "memory": pick(g, 1024.0, 4096, 16384), "gpu.count": pick(g, 0.0, 8)}
		}
	}
	conf[config.ResourceAwareSchedulerUserPools] = pools
	conf[config.StormWorkerMinCpuPcorePercent] = pick(g, 0.0, 0, 0, 50)
	if !g.racks && g.oneIn(3) {
		conf[config.StormNetworkTopographyPlugin] = "org.apache.storm.testing.AlternateRackDNSToSwitchMapping"
	}
}

func (g *generator) addSupervisor() {
	g.drawn++
	s := ResourceSupervisor{
		ID: fmt.Sprintf("s%c", 'a'+g.drawn), Host: fmt.Sprint("host", g.drawn),
		Resources: map[string]float64{"memory.mb": pick(g, 1024.0, 2048, 4096, 4096, 8192), "cpu.pcore.percent": pick(g, 100.0, 400, 400, 800)},
	}
	for port := range 1 + g.Int32N(6) {
		s.Ports = append(s.Ports, 6700+port)
	}
	if g.racks {
		s.Rack = pick(g, "r1", "r2", "r3")
	}
	if n := len(g.c.Supervisors); n > 0 && g.oneIn(8) {
		s.Host, s.Rack = g.c.Supervisors[n-1].Host, g.c.Supervisors[n-1].Rack
	}
	for _, name := range []string{"gpu.count", "network"} {
		if g.oneIn(3) {
			s.Resources[name] = pick(g, 2.0, 4, 16)
		}
	}
	g.c.Supervisors = append(g.c.Supervisors, s)
}

func (g *generator) addTopology() error {
	g.drawn++
	parts := make([]Part, 1+g.IntN(4))
	for i := range parts {
		parts[i] = Part{Name: fmt.Sprint("c", i), Executors: 1 + g.Int32N(4), Resources: map[string]float64{
			"onheap.memory.mb": pick(g, 64.0, 128, 128, 200, 384, 512), "offheap.memory.mb": pick(g, 0.0, 0, 0, 100, 512),
			"cpu.pcore.percent": pick(g, 10.0, 10, 12.5, 40, 100),
		}}
		// Components request only generic resources that some supervisor offers, because Storm's generic priority strategy goes wrong once
		// it has seen any other resource.
		name := pick(g, "gpu.count", "network")
		if g.oneIn(8) && slices.ContainsFunc(g.c.Supervisors, func(s ResourceSupervisor) bool { return s.Resources[name] > 0 }) {
			parts[i].Resources[name] = pick(g, 0.5, 1, 2)
		}
	}
	user := Chain(parts...)
	anyPart := func() string { return pick(g, parts...).Name }
	for _, p := range parts[1:] {
		if g.oneIn(3) { // Add an input from a random component, which may create a cycle.
			inputs, from := user.Bolts[p.Name].Common.Inputs, anyPart()
			for stream := range inputs {
				if stream.ComponentId == from {
					delete(inputs, stream)
				}
			}
			inputs[&storm.GlobalStreamId{ComponentId: from, StreamId: "default"}] = &storm.Grouping{Fields: []string{"key"}}
		}
	}
	if g.oneIn(4) {
		user.SharedMemory = map[string]*storm.SharedMemory{"cache": {
			Name: "cache", OnHeap: new(pick(g, 0.0, 100)), OffHeapWorker: new(pick(g, 0.0, 150)), OffHeapNode: new(pick(g, 0.0, 300)),
		}}
		user.ComponentToSharedMemory = map[string][]string{}
		for range 2 {
			user.ComponentToSharedMemory[anyPart()] = []string{"cache"}
		}
	}
	id, launched := fmt.Sprintf("t%d-1-1", g.drawn), int64(1700000000+100*g.drawn)
	t, err := NewResourceTopology(id, fmt.Sprint("u", g.IntN(g.users)), launched, g.drawTopologyConf(anyPart), user)
	g.c.Topologies = append(g.c.Topologies, t)
	return err
}

func (g *generator) drawTopologyConf(anyPart func() string) config.Conf {
	strategy := pick(g, "DefaultResourceAwareStrategy", "DefaultResourceAwareStrategy", "DefaultResourceAwareStrategy", "GenericResourceAwareStrategy",
		"DefaultResourceAwareStrategyOld", "GenericResourceAwareStrategyOld", "RoundRobinResourceAwareStrategy", "ConstraintSolverStrategy")
	conf := config.Conf{
		config.TopologySchedulerStrategy: Strategies + strategy, config.TopologyPriority: g.Int64N(30),
		config.TopologyWorkerMaxHeapSizeMb: pick(g, 768.0, 768, 1024, 2048), config.TopologyRasConstraintMaxStateSearch: pick[int64](g, 60, 300),
	}
	sometimes := func(n int, key string, value any) {
		if g.oneIn(n) {
			conf[key] = value
		}
	}
	sometimes(3, config.TopologyAckerExecutors, g.Int64N(4))
	sometimes(5, config.TopologyRasAckerExecutorsPerWorker, g.Int64N(3))
	sometimes(8, config.TopologyEventloggerExecutors, int64(1))
	sometimes(12, config.TopologyRasOneExecutorPerWorker, true)
	sometimes(10, config.TopologyRasOneComponentPerWorker, true)
	sometimes(4, config.TopologyRasOrderExecutorsByProximityNeeds, true)
	sometimes(6, config.TopologySchedulerFavoredNodes, []any{fmt.Sprint("host", g.IntN(6))})
	sometimes(6, config.TopologySchedulerUnfavoredNodes, []any{fmt.Sprint("host", g.IntN(6))})
	sometimes(2, config.TopologyIsolateMachines, 1+g.Int64N(3))
	sometimes(3, config.TopologySpreadComponents, []any{anyPart()})
	sometimes(2, config.TopologyRasConstraints, []any{[]any{anyPart(), anyPart()}})
	sometimes(3, config.TopologyRasConstraints, map[string]any{
		anyPart(): map[string]any{"maxNodeCoLocationCnt": 1 + g.Int64N(2), "incompatibleComponents": []any{anyPart()}},
	})
	return conf
}

// shake makes a scheduler's answer the current assignment of the case. It may also add a supervisor, remove a supervisor or remove a
// topology, at random.
func (g *generator) shake(a Answer) {
	c, lost := g.c, ""
	switch g.IntN(5) {
	case 0:
		g.addSupervisor()
	case 1:
		k := g.IntN(len(c.Topologies))
		c.Topologies = slices.Delete(c.Topologies, k, k+1)
	case 2, 3:
		if k := g.IntN(len(c.Supervisors)); len(c.Supervisors) > 1 {
			lost = c.Supervisors[k].ID
			c.Supervisors = slices.Delete(c.Supervisors, k, k+1)
		}
	}
	for _, t := range c.Topologies {
		t.Current = a[t.ID]
		for i := range t.Current {
			t.Current[i].Alive = t.Current[i].Node != lost
		}
	}
}
