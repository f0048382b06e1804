// SPDX-License-Identifier: Apache-2.0

// Showing, verifying, restoring and removing states on all their supervisors, and settling conflicts.

package states

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/gust-stream/gust/cluster/staterepair"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
)

// holder is a supervisor with selected states. primaryOf has the records that name it as their primary.
type holder struct {
	node, host string
	up         bool
	primaryOf  map[stateapi.Name]*replica.SetRecord
}

func picker(scope relay.Scope, q inspect.Selection) func(stateapi.Name) bool {
	return func(n stateapi.Name) bool { return scope.Has(n) && q.Has(n) }
}

// holders returns the supervisors that report selected states or that their records name.
func (s *Service) holders(ctx context.Context, scope relay.Scope, q inspect.Selection) ([]*holder, error) {
	inventories, err := s.Store.Inventories(ctx)
	if err != nil {
		return nil, err
	}
	records, err := s.records(ctx, scope)
	if err != nil {
		return nil, err
	}
	byNode := map[string]*holder{}
	add := func(node string) *holder {
		if byNode[node] == nil {
			h := &holder{node: node, host: cmp.Or(inventories[node].Host, node), primaryOf: map[stateapi.Name]*replica.SetRecord{}}
			if _, info := s.Model.SupervisorAddr(node); info != nil {
				h.host, h.up = info.Hostname, true
			}
			byNode[node] = h
		}
		return byNode[node]
	}
	picks := picker(scope, q)
	for node, inventory := range inventories {
		for _, c := range inventory.Components {
			if slices.ContainsFunc(c.Here, func(task int32) bool { return picks(c.Name(task)) }) {
				add(node)
			}
		}
	}
	for i := range records {
		if w := &records[i]; w.Exists() && scope.Has(w.Def.Name) && q.Includes(w.Def) {
			add(string(w.Config.Owner)).primaryOf[w.Def.Name] = w
		}
	}
	maps.DeleteFunc(byNode, func(_ string, h *holder) bool { return q.Host != "" && q.Host != h.host && q.Host != h.node })
	return slices.Collect(maps.Values(byNode)), nil
}

// chooseHolders authorizes a request for one topology, and returns the supervisors that it concerns.
func (s *Service) chooseHolders(ctx context.Context, operation string, asked relay.Scope, q inspect.Selection) (relay.Scope, []*holder, error) {
	scope, err := s.choose(ctx, operation, asked)
	if err != nil {
		return scope, nil, err
	}
	holders, err := s.holders(ctx, scope, q)
	if err == nil && len(holders) == 0 {
		err = s.errNoState(ctx, scope)
	}
	return scope, holders, err
}

// askHolders calls ask for the holders that are up, and adds the answers to all. A holder that is down is a failure if it is a primary.
func askHolders(all *inspect.Outcome, holders []*holder, ask func(*holder) (inspect.Outcome, error)) {
	var mu sync.Mutex
	forEach(holders, func(h *holder) {
		var one inspect.Outcome
		var err error
		if h.up {
			one, err = ask(h)
		} else if len(h.primaryOf) > 0 {
			err = fmt.Errorf("supervisor %s on %s is down", h.node, h.host)
		}
		mu.Lock()
		defer mu.Unlock()
		all.Details, all.Done = append(all.Details, one.Details...), all.Done+one.Done
		for _, text := range one.Damage {
			all.Damage = append(all.Damage, h.host+": "+text)
		}
		for _, text := range one.Failures {
			all.Failures = append(all.Failures, h.host+": "+text)
		}
		if err != nil {
			all.Failures = append(all.Failures, err.Error())
		}
	})
	slices.SortFunc(all.Details, func(a, b inspect.Detail) int {
		return cmp.Or(compareTasks(relay.TaskOf(a.Name), relay.TaskOf(b.Name)), strings.Compare(a.Node, b.Node))
	})
	slices.Sort(all.Damage)
	slices.Sort(all.Failures)
	all.Failures = slices.Compact(all.Failures)
}

func (s *Service) describe(ctx context.Context, scope relay.Scope, q inspect.Selection, holders []*holder) (all inspect.Outcome) {
	askHolders(&all, holders, func(h *holder) (one inspect.Outcome, _ error) {
		ctx, cancel := context.WithTimeout(ctx, ownTimeout)
		defer cancel()
		infos, err := inspect.Describe().Ask(ctx, s, scope, h.node, q)
		for i := range infos {
			detail := inspect.Detail{Info: infos[i], Node: h.node, Host: h.host}
			if w := h.primaryOf[detail.Name]; w != nil {
				detail.Copies = stateview.ReplicasOf(w)
			}
			one.Details = append(one.Details, detail)
		}
		return one, err
	})
	return all
}

func (s *Service) show(ctx context.Context, asked relay.Scope, q inspect.Selection) (inspect.Outcome, error) {
	scope, holders, err := s.chooseHolders(ctx, inspect.Show().Name, asked, q)
	if err != nil {
		return inspect.Outcome{}, err
	}
	all := s.describe(ctx, scope, q, holders)
	if len(all.Details)+len(all.Failures) == 0 {
		return all, s.errNoState(ctx, scope)
	}
	return all, nil
}

func (s *Service) restore(ctx context.Context, asked relay.Scope, q inspect.Selection) (all inspect.Outcome, _ error) {
	scope, holders, err := s.chooseHolders(ctx, inspect.Restore().Name, asked, q)
	askHolders(&all, holders, func(h *holder) (inspect.Outcome, error) { return inspect.RestoreHere().Ask(ctx, s, scope, h.node, q) })
	return all, err
}

// verify checks the selected states that the caller may use. For an administrator who selects all, it checks whole machines, which
// includes the journals and manifests that their states share.
func (s *Service) verify(ctx context.Context, asked relay.Scope, q inspect.Selection) (all inspect.Outcome, _ error) {
	check := func(scope relay.Scope, holders []*holder) {
		askHolders(&all, holders, func(h *holder) (inspect.Outcome, error) { return inspect.VerifyHere().Ask(ctx, s, scope, h.node, q) })
	}
	if asked.Topology != "" {
		scope, holders, err := s.chooseHolders(ctx, inspect.Verify().Name, asked, q)
		check(scope, holders)
		return all, err
	}
	scopes, err := s.usable(ctx, asked)
	if err != nil {
		return all, err
	}
	whole := asked.Owner == "" && q.Component == "" && q.Task == nil && s.Allows(ctx, relay.Scope{}, nil)
	machines := map[string]*holder{}
	for _, scope := range scopes {
		holders, err := s.holders(ctx, scope, q)
		if err = cmp.Or(err, s.Authorize(ctx, inspect.Verify().Name, scope, s.running(scope))); err != nil {
			return all, err
		}
		for _, h := range holders {
			if machines[h.node] == nil || len(h.primaryOf) > 0 {
				machines[h.node] = h
			}
		}
		if !whole {
			check(scope, holders)
		}
	}
	if len(machines) == 0 {
		return all, relay.Errorf(extension.NotFound, "there is no such state that you may check; see gust state ls")
	}
	if whole {
		check(relay.Scope{}, slices.Collect(maps.Values(machines)))
	}
	return all, nil
}

// remove first asks all supervisors whether a state is in use, so that a refusal removes nothing. With Force, it abandons the states of
// supervisors that are down, which delete their data when they return.
func (s *Service) remove(ctx context.Context, asked relay.Scope, q inspect.RemoveRequest) (all inspect.Outcome, _ error) {
	scope, holders, err := s.chooseHolders(ctx, inspect.Remove().Name, asked, q.Selection)
	if err != nil {
		return all, err
	}
	unlock, err := s.lock(ctx, scope)
	if err != nil {
		return all, err
	}
	defer unlock()
	if !q.Force {
		before := s.describe(ctx, scope, q.Selection, holders)
		if i := slices.IndexFunc(before.Details, func(d inspect.Detail) bool { return d.Connected }); i >= 0 {
			return all, relay.Errorf(extension.Conflict, "%s has its state open; kill the topology first, or use --force. Nothing was removed",
				relay.TaskOf(before.Details[i].Name))
		}
		if len(before.Failures) > 0 {
			return all, relay.Errorf(extension.Conflict, "%s; try again later, or use --force. Nothing was removed", strings.Join(before.Failures, "; "))
		}
	}
	up := slices.DeleteFunc(slices.Clone(holders), func(h *holder) bool { return !h.up })
	askHolders(&all, up, func(h *holder) (inspect.Outcome, error) { return inspect.RemoveHere().Ask(ctx, s, scope, h.node, q) })
	for _, h := range holders {
		if h.up {
			continue
		}
		err := staterepair.Abandon(ctx, s.Cluster, slices.Collect(maps.Values(h.primaryOf)))
		if err == nil {
			all.Done += len(h.primaryOf)
			err = staterepair.Unreport(ctx, s.Cluster, h.node, picker(scope, q.Selection))
		}
		if err != nil {
			all.Failures = append(all.Failures, err.Error())
		}
	}
	return all, nil
}

func (s *Service) removeLost(ctx context.Context, asked relay.Scope, q inspect.RemoveRequest) (int, error) {
	scope, err := s.choose(ctx, inspect.RemoveLost().Name, asked)
	if err = cmp.Or(err, refuseHost(q.Selection)); err != nil {
		return 0, err
	}
	return staterepair.RemoveLost(ctx, s.Cluster, picker(scope, q.Selection), q.Force)
}

func (s *Service) conflicts(ctx context.Context, asked relay.Scope, q inspect.Selection) ([]stateview.Conflict, error) {
	if err := refuseHost(q); err != nil {
		return nil, err
	}
	return stateview.Conflicts(ctx, s.Cluster, func(n stateapi.Name) bool {
		scope := scopeOf(n)
		return matches(asked, scope) && q.Has(n) && s.Allows(ctx, scope, s.running(scope))
	})
}

func (s *Service) staleStates(ctx context.Context, asked relay.Scope, q inspect.Selection) ([]stateview.StaleState, error) {
	scope, err := s.choose(ctx, inspect.StaleStates().Name, asked)
	if err = cmp.Or(err, refuseHost(q)); err != nil {
		return nil, err
	}
	return stateview.StaleStates(ctx, s.Cluster, picker(scope, q))
}

func (s *Service) resolve(ctx context.Context, asked relay.Scope, q inspect.ResolveRequest) (int, error) {
	scope, err := s.choose(ctx, inspect.Resolve().Name, asked)
	if err = cmp.Or(err, refuseHost(q.Selection)); err != nil {
		return 0, err
	}
	return staterepair.Resolve(ctx, s.Cluster, picker(scope, q.Selection), q.Keep)
}

func (s *Service) acceptGaps(ctx context.Context, asked relay.Scope, q inspect.Selection) (int, error) {
	scope, err := s.choose(ctx, inspect.AcceptGaps().Name, asked)
	if err = cmp.Or(err, refuseHost(q)); err != nil {
		return 0, err
	}
	waiting := s.Replication.AcceptEmpty(picker(scope, q))
	halts, haltsErr := s.acceptHalts(ctx, scope, q)
	gaps, err := staterepair.AcceptGaps(ctx, s.Cluster, picker(scope, q))
	return waiting + halts + gaps, cmp.Or(haltsErr, err)
}
