// SPDX-License-Identifier: Apache-2.0

// Giving the states of a load their replicas before they replace others. internal/state/relay/load.go describes the protocol.

package states

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
)

// replicatedAtOnce is the number of staged states whose replicas are sent at the same time.
const replicatedAtOnce = 16

// redundancyOf returns the highest redundancy that one of some records asks for.
func redundancyOf(records []replica.SetRecord) (r replica.Redundancy) {
	for _, w := range records {
		if w.Copies > r.Copies {
			r = replica.Redundancy{Copies: w.Copies, Data: w.Data}
		}
	}
	return r
}

// withoutDrained leaves out the drained supervisors, if the others suffice for a primary and this many replicas.
func (s *Service) withoutDrained(nodes []string, replicas int) []string {
	if others := slices.DeleteFunc(slices.Clone(nodes), s.Model.IsDrained); len(others) > replicas {
		return others
	}
	return nodes
}

// placeReplicas gives the states of a load the redundancy of those that it replaces, and chooses their replica hosts among nodes. It fails if
// they would have fewer copies than those have now.
func (s *Service) placeReplicas(ctx context.Context, decision *statestore.Load, replaced []replica.SetRecord, nodes []string) error {
	if len(replaced) == 0 {
		return nil
	}
	wanted := redundancyOf(replaced)
	decision.Redundancy = &wanted
	hosts, err := s.Store.Hosts(ctx)
	if err != nil {
		return extension.WithCode(extension.Unavailable, err)
	}
	var registered, usable []replica.Candidate
	for node, host := range hosts {
		c := replica.Candidate{Peer: replica.Peer(node), Domain: cmp.Or(host.Domain, s.Model.HostOf(node)), Full: host.Full}
		registered = append(registered, c)
		if !slices.Contains(nodes, node) {
			continue
		}
		if !host.Stages { // During a rolling upgrade, the replicas are built after the commit.
			return nil
		}
		usable = append(usable, c)
	}
	had := 0
	for _, w := range replaced {
		had = max(had, w.FewestReplicas(registered))
	}
	for _, state := range decision.States {
		placed := replica.Place(state.Def.Key(), int(state.Def.Shards), wanted.Copies, state.Primary, usable, nil)
		decision.Replicas = append(decision.Replicas, placed)
		if has := 1 + len(placed[0]); has < had {
			return relay.Errorf(extension.Unavailable, "the keyed state is on %d machines, but only %d answer and have room for the new one", had, has)
		}
	}
	return nil
}

// replicate returns when the replicas of all states of a load are on their hosts' disks.
func (s *Service) replicate(ctx context.Context, scope relay.Scope, decision statestore.Load) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(replicatedAtOnce)
	for i, state := range decision.States {
		hosts := decision.ReplicasOf(i)
		if len(slices.Concat(hosts...)) == 0 {
			continue
		}
		group.Go(func() error {
			q := relay.ReplicateRequest{ID: decision.ID, Def: state.Def, Replicas: hosts}
			if _, err := relay.ReplicateStaged().Ask(ctx, s, scope, string(state.Primary), q); err != nil {
				return relay.Errorf(extension.Unavailable, "replicate the new state of %s: %w", relay.TaskOf(state.Def.Name), err)
			}
			return nil
		})
	}
	return group.Wait()
}
