// SPDX-License-Identifier: Apache-2.0

// This file removes namespaces.

package shard

import (
	"context"
	"errors"

	"github.com/gust-stream/gust/stateapi"
)

// ErrLeftToNimbus is the result of a removal under Expiring that Nimbus may refuse. If it does not, replication deletes the namespace.
var ErrLeftToNimbus = errors.New("the removal is left to Nimbus")

type expiringKey struct{}

// Expiring marks the context of a removal that only the retention time calls for. The store cannot know whether a topology still has a task
// for the state, such as one that waits for a slot or for an update.
func Expiring(ctx context.Context) context.Context {
	return context.WithValue(ctx, expiringKey{}, true)
}

// IsExpiring reports whether a context comes from Expiring.
func IsExpiring(ctx context.Context) bool { return ctx.Value(expiringKey{}) != nil }

// Remove removes a namespace for the whole cluster and fences its session. It deletes the local data last, so a
// crash cannot leave replicas from which the state would be recovered as if it had been lost.
func (s *Store) Remove(ctx context.Context, name stateapi.Name) error {
	if err := s.waitReady(ctx); err != nil {
		return err
	}
	if n := s.find(name); n != nil && s.replicator != nil {
		if err := s.replicator.Forget(ctx, n.info().Definition); err != nil {
			return err
		}
	}
	return s.remove(ctx, name)
}

// Evict removes a namespace from this machine only.
func (s *Store) Evict(ctx context.Context, name stateapi.Name) error {
	if err := s.waitReady(ctx); err != nil {
		return err
	}
	return s.remove(ctx, name)
}

// waitReady blocks until the store has loaded its namespaces.
func (s *Store) waitReady(ctx context.Context) error {
	select {
	case <-s.ready:
		return nil
	case <-ctx.Done():
		return errors.Join(stateapi.ErrNotReady, ctx.Err())
	}
}

func (s *Store) remove(ctx context.Context, name stateapi.Name) error {
	n := s.find(name)
	if n == nil {
		return nil
	}
	return s.removeNamespace(ctx, n)
}

// removeNamespace removes a namespace from this machine, unless another has replaced it.
func (s *Store) removeNamespace(ctx context.Context, n *namespace) error {
	if err := n.lockChanges(ctx); err != nil { // otherwise a concurrent Open would bring it back at the next start
		return err
	}
	defer n.unlockChanges()
	if s.find(n.info().Name) != n {
		return nil
	}
	if err := s.write(ctx, n, record{Kind: kindRemove, ID: n.id}, nil); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.giveUpLoad(errGone)
	n.gone, n.queue = true, nil
	if n.table != nil {
		n.table.Free()
	}
	s.forget(n)
	return nil
}

// forget drops a namespace from the store's maps. The caller holds the namespace's mu.
func (s *Store) forget(n *namespace) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names[n.saved.Def.Name] == n {
		delete(s.names, n.saved.Def.Name)
	}
	delete(s.sessions, n.saved.Session)
}
