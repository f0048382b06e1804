// SPDX-License-Identifier: Apache-2.0

// The rounds of the credential renewers.

package credentials

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// runRenewers offers the credentials of each topology to the renewers. It leaves out the topologies of other sites, whose home renews
// their credentials, so that they cannot obtain those of a user of this site.
func (m *Manager) runRenewers(ctx context.Context) error {
	var errs []error
	for _, t := range m.Model.All() {
		if ctx.Err() != nil || !m.Leader.Ready() {
			return errors.Join(errs...)
		}
		if !t.Readable() || t.MultiSite != nil && !t.AtHome() {
			continue
		}
		if err := m.renew(ctx, t); err != nil && m.Model.Has(t.ID) {
			errs = append(errs, fmt.Errorf("topology %s: %w", t.ID, err))
		}
	}
	err := errors.Join(errs...)
	m.Plugins.ReportRenewals(ctx, err)
	return err
}

func (m *Manager) renew(ctx context.Context, t *model.Topology) error {
	stored, err := m.Store.Credentials(ctx, t.ID)
	if err != nil || stored == nil {
		return err
	}
	before := workertoken.Without(stored.Creds)
	after, failure := m.Plugins.RenewCredentials(ctx, autocreds.Request{Credentials: before, Conf: t.Code.Conf, Principal: principalOf(t)})
	if after = workertoken.Without(after); after == nil || maps.Equal(before, after) {
		return failure
	}
	if err := m.update(ctx, t.ID, func(current map[string]string) { merge(current, before, after) }); err != nil {
		return errors.Join(failure, err)
	}
	m.Log.Info("credentials renewed", zap.String("topology_id", t.ID))
	return errors.Join(failure, m.MultiSite.Revise(ctx, func(other *model.Topology) bool { return other.ID == t.ID }))
}

// merge applies the difference between before and after to current, except for the keys in which current already differs from before.
func merge(current, before, after map[string]string) {
	for key, old := range before {
		if _, kept := after[key]; !kept && current[key] == old {
			delete(current, key)
		}
	}
	for key, value := range after {
		if current[key] == before[key] {
			current[key] = value
		}
	}
}
