// SPDX-License-Identifier: Apache-2.0

// One topology, and what follows from its code and its assignment.

package model

import (
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Topology is one topology. It is immutable once it is in the model: a change replaces it with a modified copy, so readers need no
// lock.
type Topology struct {
	ID   string
	Base *storm.StormBase
	Code *Code
	// Executors lists those that should run in this site, by ascending first task.
	Executors []storm.ExecutorID
	// Components holds the component of each executor.
	Components map[storm.ExecutorID]string
	// FirstTask holds the first task id of each component that has executors. A component's task ids are consecutive.
	FirstTask map[string]int64
	// Engines holds the engine of each executor that does not run on Java.
	Engines map[scheduler.Executor]scheduler.Engine
	// Stages holds the stage of each executor of a dataflow, and Replicas is how many times the dataflow runs. For any other topology,
	// they are nil and 0.
	Stages   map[scheduler.Executor]scheduler.Stage
	Replicas int
	// Assignment covers this site's executors. It is nil until the first one is stored.
	Assignment *storm.Assignment
	// MultiSite is nil unless the topology runs in several sites.
	MultiSite *MultiSite
	// FullAssignment is the stored assignment of a multi-site topology, which also places the other sites' executors, at the gateway.
	FullAssignment *storm.Assignment
	// Outdated is true if FullAssignment belongs to an earlier placement, so that the next pass must rewrite it.
	Outdated bool
	// PlacedAt holds when each executor got its slot, by this process's clock. The launch grace starts then.
	PlacedAt map[storm.ExecutorID]time.Time
	// Vacated holds the slots that rebalances have left, with the time by which their workers are gone. It is not stored.
	Vacated map[Slot]time.Time
	// FailedLaunches counts the consecutive placements in which an executor never sent a heartbeat. Each one doubles its launch grace.
	FailedLaunches map[storm.ExecutorID]int
	// Status is the scheduling status that users see. It is built from SchedulerStatus and Unplaced, which are the last pass's results.
	Status, SchedulerStatus string
	// Lack is the code of SchedulerStatus, or "".
	Lack     errcode.Code
	Unplaced []scheduler.Executor
	// Held is true while the workers of the previous version are ending. The topology has its slots, but supervisors and keyed states do
	// not follow its assignment yet.
	Held bool
	// Broken is the error with which the blobs could not be read, or nil. A broken topology keeps its slots but is not scheduled.
	Broken error
}

// Name returns the name under which the topology was submitted.
func (t *Topology) Name() string { return t.Base.Name }

// Readable reports whether the topology's blobs could be read.
func (t *Topology) Readable() bool { return t.Broken == nil }

// Uptime returns the seconds since the launch. It is never negative, even if the clock was set back.
func (t *Topology) Uptime(now time.Time) int32 {
	return int32(max(0, now.Unix()-int64(t.Base.GetLaunchTimeSecs())))
}

// SetCode sets the code and derives this site's executors from it. It must only be called on a copy that is not in the model yet.
func (t *Topology) SetCode(c *Code) {
	t.Code, t.Broken = c, nil
	executors := t.allExecutors()
	t.FirstTask = map[string]int64{}
	for _, e := range slices.Backward(executors) {
		t.FirstTask[e.Component] = int64(e.Start)
	}
	if t.MultiSite != nil {
		executors = t.MultiSite.Plan.Divide(t.MultiSite.Here, executors)[t.MultiSite.Here]
	}
	t.Executors = make([]storm.ExecutorID, len(executors))
	t.Components = make(map[storm.ExecutorID]string, len(executors))
	t.Engines = nil
	engines := config.Conf(c.Conf.Map(config.GustTopologyEngines))
	for i, e := range executors {
		id := storm.ExecutorID{int64(e.Start), int64(e.End)}
		t.Executors[i] = id
		t.Components[id] = e.Component
		if engine := engines.String(e.Component, ""); engine != "" {
			if t.Engines == nil {
				t.Engines = map[scheduler.Executor]scheduler.Engine{}
			}
			t.Engines[SchedulerExecutor(id)] = scheduler.Engine(engine)
		}
	}
	t.setStages()
}

// SetBroken marks a topology whose blobs are unreadable. It keeps the executors that are assigned, so that their workers continue.
func (t *Topology) SetBroken(err error) {
	t.Broken = err
	t.Code = &Code{Conf: config.Conf{}, User: storm.NewStormTopology(), System: storm.NewStormTopology()}
	t.Components = map[storm.ExecutorID]string{}
	t.Executors = slices.Collect(maps.Keys(t.LocalSlots()))
	t.Stages, t.Replicas = nil, 0
}

// LocalSlots returns the slot of each executor that is assigned in this site.
func (t *Topology) LocalSlots() map[storm.ExecutorID]*storm.NodeInfo {
	if t.Assignment == nil {
		return nil
	}
	return t.Assignment.ExecutorNodePort
}

// HasSlot reports whether the topology has a worker on this slot.
func (t *Topology) HasSlot(slot Slot) bool {
	for _, info := range t.LocalSlots() {
		if SlotOf(info) == slot {
			return true
		}
	}
	return false
}

// RunsOn reports whether the topology has a worker on this supervisor.
func (t *Topology) RunsOn(node string) bool {
	for _, info := range t.LocalSlots() {
		if info.Node == node {
			return true
		}
	}
	return false
}

// OnGo reports whether an executor runs on a Go worker.
func (t *Topology) OnGo(id storm.ExecutorID) bool { return t.Engines[SchedulerExecutor(id)] != "" }

// MinWorkers returns the number of slots that the scheduler aims for: the requested number, but at least one for each engine.
func (t *Topology) MinWorkers() int {
	if len(t.Engines) > 0 && len(t.Engines) < len(t.Executors) {
		return max(int(t.Base.NumWorkers), 2)
	}
	return int(t.Base.NumWorkers)
}

// TaskCount returns the number of tasks of a component. It relies on their ids being consecutive.
func (t *Topology) TaskCount(component string) (tasks int32) {
	first := int(t.FirstTask[component])
	for first > 0 && first+int(tasks) <= len(t.Code.Tasks) && t.Code.Tasks[first-1+int(tasks)] == component {
		tasks++
	}
	return tasks
}

// ComponentOfState returns the component to which a stateapi.Name.Component belongs. The receiver may be nil.
func (t *Topology) ComponentOfState(state string) string {
	return stateapi.ComponentOf(state, func(component string) bool { return t != nil && t.FirstTask[component] > 0 })
}

// ExecutorOfState finds the executor in this site that runs the task of a keyed state.
func (t *Topology) ExecutorOfState(name stateapi.Name) (storm.ExecutorID, bool) {
	component := t.ComponentOfState(name.Component)
	first := t.FirstTask[component]
	id := first + int64(name.Task) // a state is named by its task's index within the component
	i, _ := slices.BinarySearchFunc(t.Executors, id, func(e storm.ExecutorID, task int64) int { return int(e[1] - task) })
	if first == 0 || i == len(t.Executors) || t.Components[t.Executors[i]] != component {
		return storm.ExecutorID{}, false
	}
	return t.Executors[i], true
}

// NodeOfState returns the supervisor to which the task of a keyed state is assigned, or "".
func (t *Topology) NodeOfState(d *stateapi.Definition) replica.Peer {
	id, ok := t.ExecutorOfState(d.Name)
	if !ok {
		return ""
	}
	if slot := t.LocalSlots()[id]; slot != nil {
		return replica.Peer(slot.Node)
	}
	return ""
}

// StateOwner returns the stateapi.Name.Owner of the topology's keyed states. For a site part, this is not the user who runs the
// workers.
func (t *Topology) StateOwner() string {
	if !t.Readable() {
		return t.Base.GetOwner()
	}
	return t.Code.Submitter()
}

// ComponentSize is the number of executors and tasks of a component.
type ComponentSize struct{ Executors, Tasks int32 }

// ComponentSizes returns the size of each component that has tasks, except for the border spout, which never runs.
func ComponentSizes(t *Topology) map[string]*ComponentSize {
	sizes := map[string]*ComponentSize{}
	for _, component := range t.Code.Tasks {
		if sizes[component] == nil {
			sizes[component] = &ComponentSize{}
		}
		sizes[component].Tasks++
	}
	for _, e := range t.allExecutors() {
		sizes[e.Component].Executors++
	}
	maps.DeleteFunc(sizes, func(id string, _ *ComponentSize) bool { return topology.AtGateway(id) })
	return sizes
}

// PlacedBefore estimates from an assignment's wall-clock start times when its executors were placed. No result is in the future, so
// a clock that was set back cannot extend the launch grace.
func PlacedBefore(a *storm.Assignment, now time.Time) map[storm.ExecutorID]time.Time {
	if a == nil {
		return nil
	}
	out := make(map[storm.ExecutorID]time.Time, len(a.ExecutorNodePort))
	for id := range a.ExecutorNodePort {
		age := max(0, time.Duration(now.Unix()-a.ExecutorStartTimeSecs[id])*time.Second)
		out[id] = now.Add(-age)
	}
	return out
}

// Submission is a topology that has been validated and is ready to be stored.
type Submission struct {
	ID    string
	Jar   string
	State *Topology
	Creds *storm.Credentials
	// Blobs holds the files of the blobs that come with a site part, by key.
	Blobs map[string]string
	// HomeUser is the topology's AuthenticatedOwner in its home site.
	HomeUser string
	Fit
}

// Fit lists the bolts whose keyed states a new version does not simply continue, by the names under which those are stored.
type Fit struct {
	// Dropped has the bolts that start empty because of their number of tasks, and Emptied those that do so for another reason.
	Dropped, Emptied []string
	// Unfit has the bolts that continue across an accepted change, after which their states no longer suit the previous version.
	Unfit []string
}

// AuthenticatedOwner returns the topology's owner, or "" if its submitter was not authenticated.
func (t *Topology) AuthenticatedOwner() string {
	if t.Base.GetPrincipal() == "" {
		return ""
	}
	return t.Base.GetOwner()
}
