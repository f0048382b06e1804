// SPDX-License-Identifier: Apache-2.0

// The life of worker tokens and of their keys.

package credentials

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// principalOf returns the principal for whom a topology's workers act.
func principalOf(t *model.Topology) string { return cmp.Or(t.Base.GetPrincipal(), t.Base.GetOwner()) }

// issue puts a new token into credentials, and its key into the batch.
func (m *Manager) issue(ctx context.Context, batch *cluster.Batch, t *model.Topology, service workertoken.Service, version int64, credentials map[string]string) error {
	token, key, err := workertoken.Issue(ctx, m.cfg.Format, service, &storm.WorkerTokenInfo{
		UserName: principalOf(t), TopologyId: t.ID, SecretVersion: version, ExpirationTimeMillis: m.Now().Add(m.cfg.TokenLifetime).UnixMilli(),
	})
	if err != nil {
		return fmt.Errorf("issue a worker token: %w", err)
	}
	batch.AddTokenKey(ctx, service, t.ID, version, key)
	credentials[workertoken.CredentialKey(service)] = token
	return nil
}

// renewal lists what has to change for one topology and service.
type renewal struct {
	service workertoken.Service
	// next is the version of the key to create, or -1 if the current token is good.
	next    int64
	expired []int64
}

// inspect returns a topology's credentials, which are never nil, and what has to change about its tokens.
func (m *Manager) inspect(ctx context.Context, id string) (credentials map[string]string, due []renewal, err error) {
	stored, err := m.Store.Credentials(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	credentials = contentOf(stored)
	for _, service := range workertoken.Services() {
		r, err := m.inspectService(ctx, id, service, credentials[workertoken.CredentialKey(service)])
		if err != nil {
			return nil, nil, err
		}
		if r.next >= 0 || len(r.expired) > 0 {
			due = append(due, r)
		}
	}
	return credentials, due, nil
}

func (m *Manager) inspectService(ctx context.Context, id string, service workertoken.Service, credential string) (renewal, error) {
	versions, err := m.Store.TokenKeyVersions(ctx, service, id)
	if err != nil {
		return renewal{}, err
	}
	now := m.Now()
	token, unreadable := workertoken.Parse(ctx, credential)
	fresh := unreadable == nil && token.Info.TopologyId == id && token.Info.ExpirationTimeMillis > now.Add(m.cfg.TokenLifetime/2).UnixMilli()
	r, good := renewal{service: service}, false
	for _, version := range versions {
		r.next = max(r.next, version+1)
		key, err := m.Store.TokenKey(ctx, service, id, version)
		switch {
		case err != nil && (ctx.Err() != nil || !cluster.Damaged(err)):
			return renewal{}, err
		case err != nil, key == nil: // An unreadable key signs nothing, and goes with its topology.
		case key.ExpirationTimeMillis <= now.UnixMilli():
			r.expired = append(r.expired, version)
		case fresh && version == token.Info.SecretVersion && key.ExpirationTimeMillis == token.Info.ExpirationTimeMillis:
			good = true
		}
	}
	if good {
		r.next = -1
	}
	return r, nil
}

func (m *Manager) renewAllTokens(ctx context.Context) error {
	var errs []error
	for _, t := range m.Model.All() {
		if err := m.renewTokens(ctx, t.ID); err != nil {
			errs = append(errs, fmt.Errorf("topology %s: %w", t.ID, err))
		}
		if ctx.Err() != nil || !m.Leader.Ready() {
			break
		}
	}
	return errors.Join(errs...)
}

// renewTokens replaces those tokens of a topology that are old, missing or without a key, and removes its expired keys.
func (m *Manager) renewTokens(ctx context.Context, id string) error {
	if _, due, err := m.inspect(ctx, id); err != nil || len(due) == 0 {
		return err // Usually nothing is due, and scheduling need not wait for that answer.
	}
	return m.Model.Change(id, func(t *model.Topology) error {
		if t == nil {
			return nil
		}
		credentials, due, err := m.inspect(ctx, id)
		if err != nil {
			return err
		}
		batch, before := m.Store.Batch(), maps.Clone(credentials)
		for _, r := range due {
			for _, version := range r.expired {
				batch.RemoveTokenKey(r.service, id, version)
			}
			if r.next < 0 {
				continue
			}
			if err := m.issue(ctx, batch, t, r.service, r.next, credentials); err != nil {
				return err
			}
		}
		if maps.Equal(credentials, before) {
			return batch.Commit(ctx)
		}
		if err := m.commit(ctx, batch, t, credentials); err != nil {
			return err
		}
		m.Log.Info("worker tokens renewed", zap.String("topology_id", id))
		return nil
	})
}

// sweep removes the keys of topologies that have ended.
func (m *Manager) sweep(ctx context.Context) error {
	withKeys := map[workertoken.Service][]string{}
	for _, service := range workertoken.Services() {
		ids, err := m.Store.TokenKeyTopologies(ctx, service)
		if err != nil {
			return err
		}
		withKeys[service] = ids
	}
	alive, err := m.Store.Storms(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for service, ids := range withKeys {
		for _, id := range ids {
			if _, found := slices.BinarySearch(alive, id); !found {
				errs = append(errs, m.removeKeys(ctx, service, id))
			}
		}
	}
	return errors.Join(errs...)
}

// removeKeys removes the keys of an ended topology. A site part can return under its id at any time, with keys of the same names. If it has
// done so by the end, the next round of renewals gives it new tokens.
func (m *Manager) removeKeys(ctx context.Context, service workertoken.Service, id string) error {
	err := m.Store.RemoveTokenKeys(ctx, service, id)
	if m.Model.Has(id) {
		wake(m.tokensDue)
	}
	return err
}
