// SPDX-License-Identifier: Apache-2.0

// The checks, defaults and warnings that apply to a submitted topology with keyed state.

package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// checkpointAction is a class in the tuples of checkpoints, which Storm forgets to register.
const checkpointAction = "org.apache.storm.spout.CheckPointState$Action"

// checkpoints reports whether a topology has stateful bolts.
func checkpoints(topo *storm.StormTopology) bool { return topo.Spouts[topology.CheckpointID] != nil }

// CompleteConf validates the keyed-state settings of a saved conf, and completes it if the topology has stateful bolts. It registers
// the checkpoint class with Kryo, without which workers could not exchange checkpoints, and applies the cluster's state provider if
// that overrides the topology's.
func CompleteConf(nimbus, saved config.Conf, topo *storm.StormTopology) error {
	if err := CheckConf(saved); err != nil {
		return err
	}
	if !checkpoints(topo) {
		return nil
	}
	if register, ok := saved[config.TopologyKryoRegister].(map[string]any); ok && !saved.Bool(config.TopologyFallBackOnJavaSerialization, false) {
		if _, there := register[checkpointAction]; !there {
			register = maps.Clone(register)
			register[checkpointAction] = nil
			saved[config.TopologyKryoRegister] = register
		}
	}
	if provider := nimbus.String(config.TopologyStateProvider, ""); provider != "" && nimbus.Bool(config.GustStateProviderOverride, false) {
		saved[config.TopologyStateProvider] = provider
	}
	return nil
}

// CheckConf refuses invalid settings of keyed state.
func CheckConf(conf config.Conf) error {
	if shards := conf.Int(config.GustStateShards, 1); shards < 1 || shards > replica.MaxShards || shards&(shards-1) != 0 {
		return apierr.Invalid("%s is %d; it must be a power of two up to %d", config.GustStateShards, shards, replica.MaxShards)
	}
	if change := conf.String(config.GustStateOnChange, refuseChange); change != refuseChange && change != dropChanged {
		return apierr.Invalid("%s is '%s'; it must be %s or %s", config.GustStateOnChange, change, refuseChange, dropChanged)
	}
	if _, err := redundancyOf(conf); err != nil {
		return apierr.Invalid("%s: %v", config.GustStateErasure, err)
	}
	return nil
}

// CheckSettings refuses invalid settings of keyed state in a conf that is to apply to the topology c.
func CheckSettings(conf config.Conf, c *model.Code) error {
	tasks := map[string]int32{}
	for _, component := range c.Tasks {
		tasks[component]++
	}
	return cmp.Or(CheckConf(conf), checkTTL(conf, tasks))
}

// checkBoltConfs gives the confs of bolts the checks of the topology's. tasks has the number of tasks of each component.
func checkBoltConfs(c *model.Code, tasks map[string]int32) error {
	for _, id := range slices.Sorted(maps.Keys(c.User.Bolts)) {
		conf := topology.ComponentConf(c.User, id)
		err := cmp.Or(CheckConf(conf), checkTTL(conf, tasks))
		if invalid, refused := errors.AsType[*storm.InvalidTopologyException](err); refused {
			return apierr.Invalid("Component %s: %s", id, invalid.Msg)
		}
	}
	return nil
}

// WarnOfFewReplicas logs and records an event if a newly submitted topology will have too few replicas. Storm's submit call cannot
// return warnings.
func (rc *Controller) WarnOfFewReplicas(t *model.Topology) {
	wanted, _ := redundancyOf(t.Code.Conf) // the submit has checked it
	event := cluster.Event{Kind: cluster.FewReplicas, Topology: t.ID, Why: wanted.Warning(len(rc.Model.Supervisors()))}
	if wanted.Copies == 0 {
		event.Kind = cluster.StateUncopied
	}
	if event.Why != "" {
		rc.Log.Warn("keyed state will have too few replicas", zap.String("topology_id", t.ID), zap.String("why", event.Why))
		rc.Events.Add(event)
	}
}

// The values of gust.state.on.change.
const (
	refuseChange = "refuse"
	dropChanged  = "drop"
)

// CheckStates refuses a version that does not fit the existing keyed states, and otherwise notes in its conf how they continue. It modifies c,
// which must not be shared yet.
func (rc *Controller) CheckStates(ctx context.Context, c *model.Code, a Arrival) (fit model.Fit, _ error) {
	removeOwnKeys(c.Conf)
	tasks := map[string]int32{}
	for _, component := range c.Tasks {
		tasks[component]++
	}
	if err := cmp.Or(rc.checkLoads(ctx, c.Conf.String(config.TopologyName, "")), checkTTL(c.Conf, tasks), checkBoltConfs(c, tasks)); err != nil {
		return fit, err
	}
	renamed, err := update.ParseRenamed(c.Conf.Strings(config.GustUpdateRenamed))
	if err != nil {
		return fit, apierr.Invalid("%s: %v", config.GustUpdateRenamed, err)
	}
	isDataflow := c.Conf.String(config.GustTopologyWorkerEngine, "") == topology.DataflowEngine
	mayRename := a.Replaces || !isDataflow
	known, err := rc.knownStates(ctx, c, tasks, func(state string) bool { return mayRename && isRenamed(state, renamed, tasks) })
	if err != nil {
		return fit, err
	}
	if isDataflow {
		return fit, rc.checkUpgrade(ctx, c, known, a.Replaces)
	}
	if err := checkBoltNames(c, rc.currentSnapshot().bolts); err != nil {
		return fit, err
	}
	verdict, err := rc.compare(ctx, c, known, renamed, a)
	if err != nil {
		return fit, err
	}
	var drop []string
	for _, bolt := range slices.Concat(verdict.Dropped, verdict.Emptied) {
		drop = append(drop, cmp.Or(renamed[bolt], bolt))
	}
	rc.noteUnused(c, tasks, known, drop, a.Replaces)
	c.Conf.SetStrings(config.GustStateWarnings, slices.Concat(c.Conf.Strings(config.GustStateWarnings), verdict.Warnings[:min(len(verdict.Warnings), maxUnused)]))
	noteRenamedFields(c, renamed, rc.currentSnapshot().tasks)
	noteEndless(c)
	noteRoutings(c, rc.currentSnapshot(), drop, a.Replaces)
	before := rc.successionOf(c, known, drop, renamed, a.Replaces)
	before.read = verdict.Read
	if before.usedSince, err = rc.boltsUsedSince(ctx, c, renamed); err != nil {
		return fit, err
	}
	rc.noteSuccession(c, before)
	rc.orderDrop(c, drop, len(verdict.Dropped), tasks)
	return verdict.Fit, nil
}

// knownStates returns what the supervisors and the records say about the states of all topologies, without those that c takes along under
// another name.
func (rc *Controller) knownStates(ctx context.Context, c *model.Code, tasks map[string]int32, isTakenAlong func(state string) bool) (
	known []statestore.StateComponent, _ error,
) {
	reports, err := rc.States.Inventories(ctx)
	if err != nil {
		return nil, err
	}
	for node, report := range reports {
		known = append(known, slices.DeleteFunc(report.Components, func(line statestore.StateComponent) bool {
			return isTakenAlong(line.Component) || !rc.Retained(line) || rc.superseded(node, line) || rc.isRemoved(line)
		})...)
	}
	name := c.Conf.String(config.TopologyName, "")
	snapshot := rc.currentSnapshot()
	for state, counts := range snapshot.tasks { // Inventories omit replicas, and arrive late after the cluster state was lost.
		bolt := componentWithBolt(state.Component, snapshot.bolts[state], func(component string) bool { return tasks[component] > 0 })
		if state.Topology != name || state.Owner != c.Submitter() || tasks[bolt] == 0 {
			continue
		}
		for _, count := range counts {
			known = append(known, statestore.StateComponent{Topology: name, Owner: state.Owner, Component: state.Component, Tasks: count})
		}
	}
	return known, nil
}

// removeOwnKeys removes the keys that neither a submitter nor another site may set.
func removeOwnKeys(conf config.Conf) {
	delete(conf, config.GustStateDrop)
	delete(conf, config.GustStateWarnings)
	delete(conf, config.GustStateFieldsStored)
}

// noteSuccession decides where the Kafka spouts of c begin, and warns of the states that lack earlier input.
func (rc *Controller) noteSuccession(c *model.Code, before succession) {
	notePositions(c, before)
	noteNewBolts(c, before)
	noteMissed(c, rc.currentSnapshot().missed, before.dropped)
}

// orderDrop notes in the conf that the states of some components are to be dropped. The first ones, up to resized, have another number of tasks.
func (rc *Controller) orderDrop(c *model.Code, components []string, resized int, tasks map[string]int32) {
	if len(components) == 0 {
		return
	}
	name := c.Conf.String(config.TopologyName, "")
	rc.Log.Warn("keyed states of an earlier submit are dropped", zap.String("topology", name), zap.Strings("components", components))
	c.Conf[config.GustStateDrop] = dropEntries(components, tasks)
	if resized == 0 {
		return
	}
	warnings, _ := c.Conf[config.GustStateWarnings].([]any)
	c.Conf[config.GustStateWarnings] = append(warnings, fmt.Sprintf("%s: drop empties the state of %.200q, whose number of tasks has changed. "+
		"If other states continue or this is an update, gust state ls then shows a gap, unless the spouts read their input again",
		config.GustStateOnChange, components[:min(resized, maxUnused)]))
}

// isRenamed reports whether a state belongs to a component that has a new name, or to the second replica of such an operator.
func isRenamed(state string, renamed map[string]string, tasks map[string]int32) bool {
	component := stateapi.ComponentOf(state, func(id string) bool { return renamed[id] != "" || tasks[id] > 0 })
	stage, _, _ := strings.Cut(component, "@")
	return tasks[component] == 0 && (renamed[component] != "" || renamed[stage] != "")
}

// noteUnused puts a warning into the conf for each known state that the topology leaves behind. Unless it replaces a running topology, there
// is also one if it continues fields or Trident state, which its code knows nothing of.
func (rc *Controller) noteUnused(c *model.Code, tasks map[string]int32, known []statestore.StateComponent, dropped []string, replaces bool) {
	var states []string
	bolts := map[string]string{}
	for _, line := range known {
		if line.Topology == c.Conf.String(config.TopologyName, "") && line.Owner == c.Submitter() {
			states = append(states, line.Component)
			bolts[line.Component] = rc.currentSnapshot().bolts[line.Name(0)]
		}
	}
	if stored := boltsWithFields(states); stored != nil {
		c.Conf[config.GustStateFieldsStored] = stored
	}
	if replaces { // Without a record, a state has been renamed or removed, and is only in an old report, such as that of a lost supervisor.
		recorded := rc.currentSnapshot().tasks
		states = slices.DeleteFunc(states, func(state string) bool {
			return len(recorded[stateapi.Name{Topology: c.Conf.String(config.TopologyName, ""), Owner: c.Submitter(), Component: state}]) == 0
		})
	}
	retain := time.Duration(rc.cfg.Conf.Int(config.GustStateRetainSecs, 0)) * time.Second
	warnings := append(unusedStates(c.Conf, c.User, tasks, states, bolts, retain), otherProviders(c, states)...)
	if !replaces {
		continued := slices.DeleteFunc(slices.Clone(known), func(line statestore.StateComponent) bool {
			return slices.Contains(dropped, stateapi.ComponentOf(line.Component, func(id string) bool { return tasks[id] > 0 }))
		})
		warnings = append(warnings, continuedStates(c.Conf, c.User, tasks, continued, c.Submitter())...)
	}
	if warnings != nil {
		c.Conf[config.GustStateWarnings] = warnings
	}
}

// dropEntries returns the value of gust.state.drop for the changed components, given the number of tasks of every component. A component
// "a/b" gets an entry whenever "a" does, because its states would otherwise be taken for additional states of "a" and dropped with them.
func dropEntries(changed []string, tasks map[string]int32) (entries []any) {
	for _, component := range slices.Sorted(maps.Keys(tasks)) {
		if slices.ContainsFunc(changed, func(c string) bool { return component == c || strings.HasPrefix(component, c+"/") }) {
			entries = append(entries, stateapi.DropEntry(component, tasks[component]))
		}
	}
	return entries
}

// CheckFormerOwners refuses a peer's topology that is to belong to user, while the keyed states of its predecessor belong to another
// user. It would not find them, and would start empty.
func (rc *Controller) CheckFormerOwners(ctx context.Context, name, home, user string) error {
	reports, err := rc.States.Inventories(ctx)
	if err != nil {
		return err
	}
	for _, report := range reports {
		for _, line := range report.Components {
			if line.Topology == name && strings.HasPrefix(line.Owner, home+"/") && stateapi.UserOf(line.Owner) != user && rc.Retained(line) {
				return apierr.Invalid("Topology %s of site %s has keyed state of the owner %s here, but its user is now %s; "+
					"restore the former user in %s, or remove that state with gust state rm %s --owner %s --all-machines",
					name, home, line.Owner, user, config.GustFederationPeers, termtext.ShellWord(name), termtext.ShellWord(line.Owner))
			}
		}
	}
	return nil
}

// superseded reports whether a line comes from a supervisor that is down, and the component's records all have another number of tasks.
// The state has then been rescaled or replaced since that supervisor's last report.
func (rc *Controller) superseded(node string, line statestore.StateComponent) bool {
	if rc.Model.Supervisors()[node] != nil {
		return false
	}
	all := rc.currentSnapshot().tasks
	counts := all[stateapi.Name{Topology: line.Topology, Owner: line.Owner, Component: line.Component}]
	if len(counts) == 0 { // The component may have only additional states now.
		for state, more := range all {
			if state.Topology == line.Topology && state.Owner == line.Owner && strings.HasPrefix(state.Component, line.Component+"/") {
				counts = append(counts, more...)
			}
		}
	}
	return len(counts) > 0 && !slices.Contains(counts, line.Tasks)
}

// isRemoved reports whether all states of a line have been removed since its supervisor's last report.
func (rc *Controller) isRemoved(line statestore.StateComponent) bool {
	removed := rc.currentSnapshot().removed
	return len(line.Here) > 0 && !slices.ContainsFunc(line.Here, func(task int32) bool { return !removed[line.Name(task)] })
}

// Retained reports whether a component in a supervisor's inventory is still within gust.state.retain.secs.
func (rc *Controller) Retained(line statestore.StateComponent) bool {
	retain := time.Duration(rc.cfg.Conf.Int(config.GustStateRetainSecs, 0)) * time.Second
	return retain <= 0 || line.Opened >= rc.Now().Add(-retain).UnixMilli()
}
