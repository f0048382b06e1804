// SPDX-License-Identifier: Apache-2.0

// Finding and authorizing the states that a request of package stateops selects.

package states

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

func (s *Service) siteOperations(m *relay.Mux) {
	inspect.Get().Handle(m, s.getEntries)
	inspect.Scan().Handle(m, s.scanEntries)
	inspect.Show().Handle(m, s.show)
	inspect.Verify().Handle(m, s.verify)
	inspect.Restore().Handle(m, s.restore)
	inspect.Remove().Handle(m, s.remove)
	inspect.RemoveLost().Handle(m, s.removeLost)
	inspect.Conflicts().Handle(m, s.conflicts)
	inspect.StaleStates().Handle(m, s.staleStates)
	inspect.Resolve().Handle(m, s.resolve)
	inspect.AcceptGaps().Handle(m, s.acceptGaps)
}

func scopeOf(n stateapi.Name) relay.Scope {
	return relay.Scope{Topology: n.Topology, Owner: n.Owner}
}

// matches reports whether a scope is among those that a request asks for, in which an empty name stands for any.
func matches(asked, scope relay.Scope) bool {
	return cmp.Or(asked.Topology, scope.Topology) == scope.Topology && cmp.Or(asked.Owner, scope.Owner) == scope.Owner
}

// running returns the topology that uses the states of a scope, or nil.
func (s *Service) running(scope relay.Scope) *model.Topology {
	if t := s.Model.ByName(scope.Topology); t != nil && t.StateOwner() == scope.Owner {
		return t
	}
	return nil
}

// usable returns the scopes that match a request, that the caller may use, and of which the site has a record, a report, a claim or a halted task.
func (s *Service) usable(ctx context.Context, asked relay.Scope) ([]relay.Scope, error) {
	records, _, err := s.Store.Records(ctx)
	if err != nil {
		return nil, err
	}
	inventories, err := s.Store.Inventories(ctx)
	if err != nil {
		return nil, err
	}
	claims, err := s.Store.Claims(ctx)
	if err != nil {
		return nil, err
	}
	known := map[relay.Scope]bool{}
	for i := range records {
		known[scopeOf(records[i].Def.Name)] = true
	}
	for _, inventory := range inventories {
		for _, c := range inventory.Components {
			known[relay.Scope{Topology: c.Topology, Owner: c.Owner}] = true
		}
	}
	for _, name := range slices.AppendSeq(slices.Clone(s.Replication.Halted()), maps.Keys(claims)) {
		known[scopeOf(name)] = true
	}
	maps.DeleteFunc(known, func(scope relay.Scope, _ bool) bool {
		return !matches(asked, scope) || !s.Allows(ctx, scope, s.running(scope))
	})
	return slices.SortedFunc(maps.Keys(known), func(a, b relay.Scope) int {
		return cmp.Or(strings.Compare(a.Topology, b.Topology), strings.Compare(a.Owner, b.Owner))
	}), nil
}

// choose returns the one scope that a request for a topology means, and records the decision in the audit log. If several owners have
// states under that name, the request must name one, so that an administrator cannot delete another user's states by accident. The
// errors do not tell whether states exist that the caller may not use.
func (s *Service) choose(ctx context.Context, operation string, asked relay.Scope) (relay.Scope, error) {
	if asked.Topology == "" {
		return asked, relay.Errorf(extension.Invalid, "the request names no topology")
	}
	if asked.Owner != "" {
		return s.admit(ctx, operation, asked)
	}
	scopes, err := s.usable(ctx, asked)
	switch {
	case err != nil:
		return asked, err
	case len(scopes) == 0:
		if _, err := s.admit(ctx, operation, asked); err != nil {
			return asked, err
		}
		return asked, s.errNoState(ctx, asked)
	case len(scopes) > 1:
		owners := make([]string, len(scopes))
		for i, scope := range scopes {
			owners[i] = scope.Owner
		}
		return asked, relay.Errorf(extension.Invalid, "topology %s has keyed states of the owners %q; choose one with --owner", asked.Topology, owners)
	}
	return scopes[0], s.Authorize(ctx, operation, scopes[0], s.running(scopes[0]))
}

// errNoState names the other sites in which the topology has tasks, because each site knows only its own states.
func (s *Service) errNoState(ctx context.Context, scope relay.Scope) error {
	if t := s.Model.ByName(scope.Topology); t != nil && t.MultiSite != nil && s.Allows(ctx, relay.Scope{Topology: t.Name(), Owner: t.StateOwner()}, t) {
		var elsewhere []string
		for _, site := range slices.Sorted(maps.Keys(t.MultiSite.Ports)) {
			components := slices.DeleteFunc(slices.Sorted(maps.Keys(t.MultiSite.Plan.TasksIn(site))), func(id string) bool {
				return strings.HasPrefix(id, "__") || strings.HasPrefix(id, "$")
			})
			if len(components) > 0 {
				elsewhere = append(elsewhere, "site "+site+" runs "+strings.Join(components, ", "))
			}
		}
		if len(elsewhere) > 0 {
			return relay.Errorf(extension.NotFound, "no such state of topology %s in site %s; ask the Nimbus of the site that runs the component: %.500s",
				t.Name(), t.MultiSite.Here, strings.Join(elsewhere, "; "))
		}
	}
	return relay.Errorf(extension.NotFound, "no such state of topology %.200s; gust state ls lists the states that you may see", scope.Topology)
}

// refuseHost is for the operations that do not concern single machines.
func refuseHost(q inspect.Selection) error {
	if q.Host != "" {
		return relay.Errorf(extension.Invalid, "this operation cannot be limited to one host")
	}
	return nil
}
