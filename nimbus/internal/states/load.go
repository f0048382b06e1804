// SPDX-License-Identifier: Apache-2.0

// Beginning, committing and aborting loads. internal/state/relay/load.go describes the protocol.

package states

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// maxLoads limits the loads in progress. One that is older than loadAge makes room for others.
	maxLoads = 1024
	loadAge  = 24 * time.Hour
)

// load is a load that can still be committed.
type load struct {
	id      string
	options relay.LoadOptions
	nodes   []string
	began   time.Time
}

// replaced describes the states that a load would replace.
type replaced struct {
	// names also has those that only a supervisor's claim mentions.
	names   map[stateapi.Name]bool
	records []replica.SetRecord
}

// usedSinceAfter returns the SetRecord.UsedSince of the states that replace these. Only a rescale names components, and it keeps their data.
func (r replaced) usedSinceAfter(o relay.LoadOptions) (since int64) {
	if len(o.Components) == 0 {
		return 0
	}
	for _, record := range r.records {
		since = max(since, record.UsedSince)
	}
	return since
}

// enter locks a scope for a step of a load, and keeps its topology from being submitted meanwhile. It returns the states that the load
// would replace.
func (s *Service) enter(ctx context.Context, scope relay.Scope, options func() (relay.LoadOptions, error)) (
	existing replaced, leave func(), err error,
) {
	unlock, err := s.lock(ctx, scope)
	if err != nil {
		return replaced{}, nil, err
	}
	free := s.reserve(ctx, scope)
	if free == nil {
		unlock()
		return replaced{}, nil, relay.Errorf(extension.Conflict, "topology %s is running; kill it and wait until it is gone, or use another name", scope.Topology)
	}
	leave = func() {
		free()
		unlock()
	}
	o, err := options()
	if err == nil {
		existing, err = s.existing(ctx, scope, o)
	}
	if err != nil {
		leave()
		return replaced{}, nil, err
	}
	return existing, leave, nil
}

// existing returns the states that a load would replace. Without Force, it refuses to replace any.
func (s *Service) existing(ctx context.Context, scope relay.Scope, o relay.LoadOptions) (replaced, error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return replaced{}, extension.WithCode(extension.Unavailable, err)
	}
	claims, err := s.Store.Claims(ctx) // These come first, because Nimbus removes a claim after it has rebuilt the record.
	if err != nil {
		return replaced{}, extension.WithCode(extension.Unavailable, err)
	}
	records, err := s.records(ctx, scope)
	if err != nil {
		return replaced{}, extension.WithCode(extension.Unavailable, err)
	}
	names := map[stateapi.Name]bool{}
	for name, all := range claims {
		if scope.Has(name) && o.Covers(name.Component) && slices.ContainsFunc(all, replica.Claim.HasData) {
			names[name] = true
		}
	}
	records = slices.DeleteFunc(records, func(w replica.SetRecord) bool { return !o.Covers(w.Def.Component) })
	for _, w := range records {
		names[w.Def.Name] = true
	}
	if len(names) > 0 && !o.Force {
		return replaced{}, relay.Errorf(extension.Conflict, "topology %s of the owner %s already has keyed state; use another name, or --force to replace it",
			scope.Topology, scope.Owner)
	}
	return replaced{names, records}, nil
}

func (s *Service) beginLoad(ctx context.Context, scope relay.Scope, o relay.LoadOptions) (relay.LoadInfo, error) {
	existing, leave, err := s.enter(ctx, scope, func() (relay.LoadOptions, error) { return o, nil })
	if err != nil {
		return relay.LoadInfo{}, err
	}
	defer leave()
	hosts, err := s.Store.Hosts(ctx)
	if err != nil {
		return relay.LoadInfo{}, err
	}
	s.forget(scope)
	all := slices.Sorted(maps.Keys(hosts))
	usable := make([]string, len(all))
	err = onEach(ctx, all, func(ctx context.Context, i int, node string) error {
		_, err := relay.DropStaged().Ask(ctx, s, scope, node, struct{}{})
		if err == nil && !hosts[node].Full {
			usable[i] = node
		}
		return err
	})
	l := load{id: rand.Text(), options: o, nodes: slices.DeleteFunc(usable, func(node string) bool { return node == "" }), began: time.Now()}
	l.nodes = s.withoutDrained(l.nodes, redundancyOf(existing.records).Copies)
	if len(l.nodes) == 0 && err != nil {
		return relay.LoadInfo{}, relay.Errorf(extension.Unavailable, "no supervisor can take keyed state: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.loads, func(_ relay.Scope, l load) bool { return len(s.loads) >= maxLoads && time.Since(l.began) > loadAge })
	if len(s.loads) >= maxLoads {
		return relay.LoadInfo{}, relay.Errorf(extension.Unavailable, "%d imports are in progress; try again", maxLoads)
	}
	s.loads[scope] = l
	legacy := slices.ContainsFunc(l.nodes, func(node string) bool { return !hosts[node].Stages })
	unstaged := legacy && len(l.nodes) > 1 && redundancyOf(existing.records).Copies > 0
	return relay.LoadInfo{ID: l.id, Scope: scope, Nodes: l.nodes, Free: s.freeMemory(), Unstaged: unstaged}, nil
}

// freeMemory returns the room of all supervisors. One that does not report it has no bound.
func (s *Service) freeMemory() relay.Room {
	free := relay.Room{}
	for node := range s.Model.Supervisors() {
		free[node] = s.Model.StateRoom(node, time.Now()).Free
	}
	return free
}

// current returns the scope's load if it has this id.
func (s *Service) current(scope relay.Scope, id string) (load, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l, ok := s.loads[scope]; ok && l.id == id {
		return l, nil
	}
	return load{}, relay.Errorf(extension.Conflict, "another import of %s has begun, or Nimbus has changed; nothing was imported", scope.Topology)
}

func (s *Service) forget(scope relay.Scope) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.loads, scope)
}

func (s *Service) commitLoad(ctx context.Context, scope relay.Scope, q relay.CommitRequest) (none struct{}, _ error) {
	var l load
	existing, leave, err := s.enter(ctx, scope, func() (_ relay.LoadOptions, err error) {
		l, err = s.current(scope, q.ID)
		return l.options, err
	})
	if err != nil {
		return none, err
	}
	defer leave()
	if err := checkStates(scope, l.options, q.States); err != nil {
		return none, err
	}
	decision := statestore.Load{ID: l.id, Topology: scope.Topology, Force: l.options.Force, Routings: q.Routings, Bases: q.Bases}
	decision.UsedSince = existing.usedSinceAfter(l.options)
	decision.Gaps = existing.gapsAfter(l.options, q)
	byNode := map[string][]stateapi.Definition{}
	for _, state := range q.States {
		delete(existing.names, state.Def.Name)
		byNode[state.Node] = append(byNode[state.Node], state.Def)
		decision.States = append(decision.States, statestore.LoadState{Def: state.Def, Primary: replica.Peer(state.Node)})
	}
	decision.Remove = slices.Collect(maps.Keys(existing.names))
	err = onEach(ctx, slices.Collect(maps.Keys(byNode)), func(ctx context.Context, _ int, node string) error {
		staged, err := relay.ListStaged().Ask(ctx, s, scope, node, l.id)
		for _, def := range byNode[node] {
			if err == nil && !slices.Contains(staged, def) {
				err = relay.Errorf(extension.Conflict, "the supervisor on %s no longer has the state of %s", s.Model.HostOf(node), relay.TaskOf(def.Name))
			}
		}
		return err
	})
	if err == nil {
		err = s.placeReplicas(ctx, &decision, existing.records, l.nodes)
	}
	if err == nil {
		err = s.replicate(ctx, scope, decision)
	}
	if err == nil { // That may have taken long.
		err = s.stillReserved(ctx, scope)
	}
	if code := extension.CodeOf(err); err != nil && code != extension.Unavailable {
		return none, relay.Errorf(extension.Conflict, "nothing was imported: %w", err)
	} else if err != nil {
		return none, fmt.Errorf("nothing was imported: %w", err)
	}
	s.forget(scope)
	return none, s.Replication.CommitLoad(ctx, decision)
}

// checkStates refuses a set of states that no topology could have written.
func checkStates(scope relay.Scope, o relay.LoadOptions, states []relay.Placed) error {
	if len(states) == 0 {
		return relay.Errorf(extension.Invalid, "there is no state to import")
	}
	seen, tasks := map[stateapi.Name]bool{}, map[string]int32{}
	for _, state := range states {
		d := state.Def
		if err := relay.CheckDefinition(d); err != nil {
			return err
		}
		switch count, known := tasks[d.Component]; {
		case !scope.Has(d.Name) || !o.Covers(d.Component):
			return relay.Errorf(extension.Invalid, "the state of %s does not belong to this import", relay.TaskOf(d.Name))
		case seen[d.Name]:
			return relay.Errorf(extension.Invalid, "the state of %s is listed twice", relay.TaskOf(d.Name))
		case known && count != d.Tasks:
			return relay.Errorf(extension.Invalid, "%s has states of %d tasks and of %d", d.Component, count, d.Tasks)
		}
		seen[d.Name], tasks[d.Component] = true, d.Tasks
	}
	return nil
}

func (s *Service) abortLoad(ctx context.Context, scope relay.Scope, id string) (none struct{}, _ error) {
	unlock, err := s.lock(ctx, scope)
	if err != nil {
		return none, err
	}
	defer unlock()
	l, err := s.current(scope, id)
	if err != nil {
		return none, err
	}
	s.forget(scope)
	return none, onEach(ctx, l.nodes, func(ctx context.Context, _ int, node string) error {
		_, err := relay.DropStaged().Ask(ctx, s, scope, node, struct{}{})
		return err
	})
}

func (s *Service) loadStatus(ctx context.Context, scope relay.Scope, q relay.StatusRequest) (status relay.LoadStatus, _ error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return status, extension.WithCode(extension.Unavailable, err)
	}
	s.Replication.Need(scope.Topology, scope.Owner)
	listing, err := s.list(ctx, scope, struct{}{})
	if err != nil {
		return status, err
	}
	states := slices.DeleteFunc(listing.States, func(state relay.State) bool { return state.Load != q.ID })
	if len(states) != q.States || len(states) == 0 {
		return status, relay.Errorf(extension.Conflict, "only %d of the %d imported states are left; see gust events, and import them again with --force",
			len(states), q.States)
	}
	nodes, tasks := map[string]bool{}, map[string]int32{}
	status = relay.LoadStatus{Replicated: true, Replicas: states[0].Replicas}
	for _, state := range states {
		if len(state.Missing) > 0 {
			return relay.LoadStatus{}, extension.WithCode(extension.Conflict, errMissing(state))
		}
		nodes[state.Node] = true
		tasks[state.Component] = state.Tasks
		status.Replicated, status.Replicas = status.Replicated && state.Replicated, min(status.Replicas, state.Replicas)
	}
	staged := make([][]stateapi.Definition, len(nodes))
	err = onEach(ctx, slices.Collect(maps.Keys(nodes)), func(ctx context.Context, i int, node string) (err error) {
		staged[i], err = relay.ListStaged().Ask(ctx, s, scope, node, q.ID)
		return err
	})
	if err != nil || len(slices.Concat(staged...)) > 0 {
		return status, err
	}
	outdated, err := s.outdatedInventory(ctx, scope, tasks)
	status.Open = err == nil && !outdated
	return status, err
}

// outdatedInventory reports whether a running supervisor still lists a replaced state with another number of tasks, for which Nimbus
// would refuse the next submit.
func (s *Service) outdatedInventory(ctx context.Context, scope relay.Scope, tasks map[string]int32) (bool, error) {
	inventories, err := s.Store.Inventories(ctx)
	for node, inventory := range inventories {
		for _, line := range inventory.Components {
			count, loaded := tasks[line.Component]
			if loaded && count != line.Tasks && line.Topology == scope.Topology && line.Owner == scope.Owner && s.Model.Supervisors()[node] != nil {
				return true, err
			}
		}
	}
	return false, err
}
