// SPDX-License-Identifier: Apache-2.0

// This file holds the cases for the resource-aware scheduler, and checks a placement against their limits.

package schedulertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// ResourceCase is the input of one pass of the resource-aware scheduler. Its confs leave out Storm's defaults.
type ResourceCase struct {
	Conf        config.Conf          `json:"conf"`
	Supervisors []ResourceSupervisor `json:"supervisors"`
	Topologies  []*ResourceTopology  `json:"topologies"`
}

// ResourceSupervisor is a supervisor of a ResourceCase.
type ResourceSupervisor struct {
	Supervisor
	Rack      string             `json:"rack,omitempty"`
	Resources map[string]float64 `json:"resources"`
}

// ResourceTopology is a topology of a ResourceCase. Create it with NewResourceTopology.
type ResourceTopology struct {
	ID       string `json:"id"`
	Owner    string `json:"owner"`
	Launched int64  `json:"launched"`
	// Submitted is the user's conf. Added holds the keys that Nimbus adds to that conf at the submit.
	Submitted config.Conf `json:"submitted"`
	Added     config.Conf `json:"added"`
	// Code is the normalized topology in Thrift's binary protocol.
	Code      []byte              `json:"code"`
	Executors []topology.Executor `json:"executors"`
	Current   []Line              `json:"current,omitempty"`

	demand scheduler.Demand
}

// NewResourceTopology prepares a user's topology as Nimbus does at a submit: it applies the default conf, adds the system components, and
// computes the tasks, the executors and their resource requests.
func NewResourceTopology(id, owner string, launched int64, submitted config.Conf, user *storm.StormTopology) (*ResourceTopology, error) {
	defaults, err := config.Builtin()
	if err != nil {
		return nil, err
	}
	d := scheduler.Demand{Owner: owner, Launched: launched, Conf: config.Merge(defaults, submitted)}
	if err := topology.SetSystemExecutors(d.Conf, user); err != nil {
		return nil, err
	}
	if d.User, err = topology.Normalize(d.Conf, user); err != nil {
		return nil, err
	}
	system, err := topology.System(d.Conf, d.User)
	if err != nil {
		return nil, err
	}
	t := &ResourceTopology{ID: id, Owner: owner, Launched: launched, Submitted: submitted, Added: config.Conf{}}
	for _, key := range []string{config.TopologyAckerExecutors, config.TopologyRasAckerExecutorsPerWorker} {
		t.Added[key] = d.Conf[key]
	}
	var errs [3]error
	d.Tasks, errs[0] = topology.TasksOf(system)
	d.Requests, errs[1] = topology.RequestsOf(d.Conf, system)
	t.Code, errs[2] = thrift.NewTSerializer().Write(context.Background(), d.User)
	t.Executors, t.demand = topology.Executors(d.Tasks, topology.ComponentExecutors(system)), d
	return t, errors.Join(errs[:]...)
}

// Input converts the case to the scheduler's input.
func (c *ResourceCase) Input() (scheduler.Input, error) {
	in := scheduler.Input{Kind: scheduler.ResourceAware, Resources: scheduler.ResourcesFrom(c.Conf)}
	for _, s := range c.Supervisors {
		in.Supervisors = append(in.Supervisors, scheduler.Supervisor{ID: s.ID, Host: s.Host, Ports: s.Ports, Rack: s.Rack, Resources: s.Resources})
	}
	scheduler.MapRacks(c.Conf, in.Supervisors)
	for _, t := range c.Topologies {
		plain := Topology{ID: t.ID, Current: t.Current}
		for _, e := range t.Executors {
			plain.Executors = append(plain.Executors, [2]int32{e.Start, e.End})
		}
		converted := Case{Topologies: []Topology{plain}}.Input().Topologies[0]
		converted.Demand = new(t.demand)
		in.Topologies = append(in.Topologies, converted)
	}
	var err error
	in.Resources.Pools, err = scheduler.PoolsFrom(c.Conf)
	return in, err
}

// Violations returns an error for each resource limit or constraint that an output of the resource-aware scheduler breaks. The assignments
// in the input must be within the limits. Violations shares no code with the scheduler, and adds up resources as Nimbus does for an
// assignment.
func Violations(in scheduler.Input, out scheduler.Output) error {
	var errs []error
	used, owners := map[string]map[string]float64{}, map[scheduler.Slot]string{}
	for i, t := range in.Topologies {
		bySlot, byNode := map[scheduler.Slot][]string{}, map[string][]string{}
		engines := map[scheduler.Slot]scheduler.Engine{}
		for _, p := range out.Topologies[i].Placements {
			component := t.Demand.Tasks[p.Executor.Start-1]
			bySlot[p.Slot], byNode[p.Slot.Node] = append(bySlot[p.Slot], component), append(byNode[p.Slot.Node], component)
			if other, ok := owners[p.Slot]; ok && (other != t.ID || engines[p.Slot] != t.Engines[p.Executor]) {
				errs = append(errs, fmt.Errorf("%v mixes %s with %s or with another engine", p.Slot, t.ID, other))
			}
			owners[p.Slot], engines[p.Slot] = t.ID, t.Engines[p.Executor]
		}
		for node, components := range byNode {
			if used[node] == nil {
				used[node] = map[string]float64{}
			}
			used[node]["memory.mb"] += nodeShared(t.Demand.User, components)
			errs = append(errs, checkNode(t, node, components))
		}
		for slot, components := range bySlot {
			r := topology.AssignedTo(topology.WorkerResources(t.Demand.User, t.Demand.Requests, components, in.Resources.MinWorkerCPU))
			used[slot.Node]["memory.mb"] += r.Memory()
			used[slot.Node]["cpu.pcore.percent"] += r.CPU
			for name, amount := range r.Other {
				used[slot.Node][name] += amount
			}
			errs = append(errs, checkWorker(t, slot, components, r.OnHeap))
		}
	}
	for _, s := range in.Supervisors {
		for name, amount := range used[s.ID] {
			if amount > s.Resources[name]+slack {
				errs = append(errs, fmt.Errorf("%s has %v of %s, and %v are assigned", s.ID, s.Resources[name], name, amount))
			}
		}
	}
	return errors.Join(errs...)
}

// slack is the amount by which a sum may exceed a limit, because amounts such as 0.1 have rounding errors.
const slack = 1e-3

func nodeShared(user *storm.StormTopology, components []string) (sum float64) {
	for name, region := range user.SharedMemory {
		if slices.ContainsFunc(components, func(id string) bool { return slices.Contains(user.ComponentToSharedMemory[id], name) }) {
			sum += region.GetOffHeapNode()
		}
	}
	return sum
}

// constraintsOf returns the constraints of one component, as an entry of the map form of topology.ras.constraints. It returns nil unless
// the topology uses ConstraintSolverStrategy, because the other strategies ignore constraints.
func constraintsOf(conf config.Conf, component string) config.Conf {
	if !strings.HasSuffix(conf.String(config.TopologySchedulerStrategy, ""), "ConstraintSolverStrategy") {
		return nil
	}
	own := config.Merge(config.Conf(conf.Map(config.TopologyRasConstraints)).Map(component), nil)
	if !own.Has("maxNodeCoLocationCnt") && slices.Contains(conf.Strings(config.TopologySpreadComponents), component) {
		own = config.Merge(own, config.Conf{"maxNodeCoLocationCnt": 1})
	}
	pairs, _ := conf[config.TopologyRasConstraints].([]any)
	for _, pair := range pairs {
		if names, ok := pair.([]any); ok && names[0] == component {
			own = config.Merge(own, config.Conf{"incompatibleComponents": names[1]})
		}
	}
	return own
}

func checkNode(t scheduler.Topology, node string, components []string) error {
	counts := map[string]int64{}
	for _, id := range components {
		if counts[id]++; counts[id] > constraintsOf(t.Demand.Conf, id).Int("maxNodeCoLocationCnt", counts[id]) {
			return fmt.Errorf("%s has %d executors of %s on %s", t.ID, counts[id], id, node)
		}
	}
	return nil
}

func checkWorker(t scheduler.Topology, slot scheduler.Slot, components []string, heap float64) error {
	conf := t.Demand.Conf
	wrong := heap > conf.Float(config.TopologyWorkerMaxHeapSizeMb, 0)+slack ||
		conf.Bool(config.TopologyRasOneExecutorPerWorker, false) && len(components) > 1 ||
		conf.Bool(config.TopologyRasOneComponentPerWorker, false) && slices.Min(components) != slices.Max(components)
	for i, id := range components {
		for _, other := range constraintsOf(conf, id).Strings("incompatibleComponents") {
			wrong = wrong || slices.Contains(components[:i], other) || slices.Contains(components[i+1:], other)
		}
	}
	if wrong {
		return fmt.Errorf("the worker of %s on %v breaks a rule with %v and %v MB of heap", t.ID, slot, components, heap)
	}
	return nil
}

// ResourceAnswer is the result that Storm's resource-aware scheduler gave for a ResourceCase.
type ResourceAnswer struct {
	// Seconds is the time that the scheduler took, without reading the case.
	Seconds    float64
	Topologies map[string]struct {
		Status string
		Placed []Line
		// Added holds the keys that Storm's Nimbus would have added to the topology's conf.
		Added map[string]int64
	}
}
