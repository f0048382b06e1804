// SPDX-License-Identifier: Apache-2.0

// The credentials that come with a submit or an upload.

package credentials

import (
	"context"
	"fmt"
	"maps"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// contentOf returns a copy of stored credentials that is never nil.
func contentOf(stored *storm.Credentials) map[string]string {
	content := map[string]string{}
	if stored != nil {
		maps.Copy(content, stored.Creds)
	}
	return content
}

// Obtain adds the credentials of Nimbus's plug-ins to a submission. The caller must hold no lock.
func (m *Manager) Obtain(ctx context.Context, s *model.Submission) error {
	request := autocreds.Request{Conf: s.State.Code.Conf, Principal: principalOf(s.State)}
	if s.Creds != nil {
		request.Credentials = s.Creds.Creds
	}
	obtained, err := m.Plugins.ObtainCredentials(ctx, request)
	switch {
	case err != nil:
		return apierr.Invalid("Topology %s was refused because %s could not obtain its credentials: %v",
			s.State.Name(), config.NimbusAutocredentialPluginsClasses, err)
	case s.Creds != nil:
		s.Creds.Creds = obtained
	case len(obtained) > 0:
		s.Creds = &storm.Credentials{Creds: obtained}
	}
	return nil
}

// Stage adds the credentials of a new topology, with its tokens and their keys, to the batch that creates it.
func (m *Manager) Stage(ctx context.Context, batch *cluster.Batch, s *model.Submission) error {
	stored := s.Creds
	if m.issuesTokens() {
		stored = &storm.Credentials{Creds: contentOf(s.Creds)}
		for _, service := range workertoken.Services() {
			if err := m.issue(ctx, batch, s.State, service, 0, stored.Creds); err != nil {
				return apierr.AsInvalid(err)
			}
		}
	}
	if stored != nil {
		batch.SetCredentials(ctx, s.ID, stored)
	}
	return nil
}

// CheckOwner refuses credentials that are meant for another user than the topology's owner. They are meant for the owner that they name,
// or else for the caller, who is "" if the port does not authenticate. This keeps even an administrator from handing their own
// credentials to someone else's code by mistake. Only an administrator may upload them in the owner's place.
func CheckOwner(t *model.Topology, upload *storm.Credentials, caller string, admin bool) error {
	owns := func(user string) bool {
		return user == "" || user == t.Base.GetOwner() || user == t.Base.GetPrincipal()
	}
	if !owns(caller) && !admin {
		return apierr.Denied(fmt.Sprintf("topology %s belongs to %s, and only its owner or an administrator may upload its credentials", t.Name(), t.Base.GetOwner()))
	}
	expected, hint := caller, "; name that owner with --user if the credentials are meant for them"
	if upload.GetTopoOwner() != "" {
		expected, hint = upload.GetTopoOwner(), ""
	}
	if owns(expected) {
		return nil
	}
	return apierr.Denied(fmt.Sprintf("credentials are for owner %s, but topology %s belongs to %s%s", expected, t.Name(), t.Base.GetOwner(), hint))
}

// Add adds credentials to those of a topology, and replaces those with the same keys.
func (m *Manager) Add(ctx context.Context, id string, credentials map[string]string) error {
	if m.issuesTokens() && len(workertoken.Without(credentials)) != len(credentials) {
		return apierr.Invalid("Worker tokens (STORM_WORKER_TOKEN_*) cannot be uploaded, because Nimbus issues them")
	}
	return m.update(ctx, id, func(current map[string]string) { maps.Copy(current, credentials) })
}

// update lets change modify the stored credentials of a topology.
func (m *Manager) update(ctx context.Context, id string, change func(current map[string]string)) error {
	return m.Model.Change(id, func(t *model.Topology) error {
		if t == nil {
			return apierr.UnknownID(id)
		}
		stored, err := m.Store.Credentials(ctx, id)
		if err != nil {
			return err
		}
		current := contentOf(stored)
		change(current)
		return m.commit(ctx, m.Store.Batch(), t, current)
	})
}

// commit stores a topology's credentials together with what the batch holds. The caller is within Model.Change.
func (m *Manager) commit(ctx context.Context, batch *cluster.Batch, t *model.Topology, credentials map[string]string) error {
	batch.SetCredentials(ctx, t.ID, &storm.Credentials{Creds: credentials})
	return batch.Commit(ctx)
}
