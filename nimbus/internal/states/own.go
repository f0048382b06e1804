// SPDX-License-Identifier: Apache-2.0

// The requests that Nimbus makes itself, to fit the states of a topology to its next version.

package states

import (
	"context"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

// Own returns the handler of those requests. It authorizes nothing, and permits a load while the topology's workers are held back.
func (s *Service) Own() relay.Caller { return own{s} }

type own struct{ s *Service }

// ownKey marks the context of such a request.
type ownKey struct{}

func (o own) Call(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	s := o.s
	if err := s.Leader.AssertLeader(); err != nil {
		return nil, extension.WithCode(extension.Unavailable, err)
	}
	if r.Node != "" {
		return s.Call(ctx, r)
	}
	if r.Op == relay.List().Name { // A state that is missing from the list would stay as it is.
		if err := s.Replication.AwaitSurvey(ctx); err != nil {
			return nil, extension.WithCode(extension.Unavailable, err)
		}
	}
	s.register.Do(func() { s.operations(&s.mux) })
	return s.mux.Call(context.WithValue(ctx, ownKey{}, true), r)
}

// reserve keeps the topology of a scope from starting until free is called. It returns nil if the topology runs. The rollout that asks for
// a held topology does not release it before it has the answer.
func (s *Service) reserve(ctx context.Context, scope relay.Scope) (free func()) {
	if t := s.running(scope); t != nil && t.Held && ctx.Value(ownKey{}) != nil {
		return func() {}
	}
	free, _ = s.Model.Reserve(scope.Topology)
	return free
}

// stillReserved returns an error if a topology may have started since reserve was called. A held one may have been killed and submitted
// again, and another leader knows of no reservation.
func (s *Service) stillReserved(ctx context.Context, scope relay.Scope) error {
	if err := s.Leader.AssertLeader(); err != nil {
		return extension.WithCode(extension.Unavailable, err)
	}
	if t := s.running(scope); t != nil && !t.Held {
		return relay.Errorf(extension.Conflict, "topology %s has started meanwhile", scope.Topology)
	}
	return ctx.Err()
}
