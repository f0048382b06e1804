// SPDX-License-Identifier: Apache-2.0

// The plug-ins that obtain credentials at a submit (nimbus.autocredential.plugins.classes) and that renew them
// (nimbus.credential.renewers.classes).

package plugins

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/thrift/rpc"
)

// ObtainCredentials returns the credentials of a topology that is being submitted, with the changes of the plug-ins. The caller must hold
// no lock.
//
// While the plug-ins have never been loaded, it returns the credentials unchanged. Release 0.1.0 ignored their key, so a cluster that
// lacks their classes must go on accepting topologies. The failure to load them is a problem already.
func (r *Runner) ObtainCredentials(ctx context.Context, request autocreds.Request) (credentials map[string]string, err error) {
	if !r.has(credentialService) {
		return request.Credentials, nil
	}
	if !r.host.HasRun() {
		r.Log.Warn("a topology gets no credentials from " + config.NimbusAutocredentialPluginsClasses + ", because the plug-ins cannot be loaded")
		return request.Credentials, nil
	}
	defer r.validating.Add(-1)
	if r.validating.Add(1) > maxValidating {
		return nil, fmt.Errorf("%d other submits are waiting for plug-ins", maxValidating)
	}
	rpc.Aside(ctx, func() { credentials, err = autocreds.Change(ctx, r.host, credentialService, request) })
	return credentials, r.outcome(ctx, credentialService, err)
}

// Renews reports whether a credential renewer is configured.
func (r *Runner) Renews() bool { return r.has(renewerService) }

// RenewCredentials is [autocreds.Change] for the renewers. The caller must hold no lock.
func (r *Runner) RenewCredentials(ctx context.Context, request autocreds.Request) (map[string]string, error) {
	return autocreds.Change(ctx, r.host, renewerService, request)
}

// ReportRenewals records the outcome of a round of renewals, so that success with one topology does not hide the failure with another.
func (r *Runner) ReportRenewals(ctx context.Context, err error) {
	_ = r.outcome(ctx, renewerService, err) // It returns its argument.
}
