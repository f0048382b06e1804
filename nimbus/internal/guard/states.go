// SPDX-License-Identifier: Apache-2.0

// Who may use the content of keyed states, and see a topology's secrets.

package guard

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// ShownCode returns the code of t without its secrets, unless the caller may change t.
func (g *Guard) ShownCode(ctx context.Context, t *model.Topology, code *storm.StormTopology) *storm.StormTopology {
	if code == nil || g.Allows(ctx, authz.ChangeTopology, g.confOf(t)) {
		return code
	}
	return topology.Redact(code)
}

// AllowsStates reports whether the caller may read and replace the states of a scope. Those of a running topology belong to the users who
// may change it. Otherwise running is nil, and they belong to their owner and the administrators.
func (g *Guard) AllowsStates(ctx context.Context, scope relay.Scope, running *model.Topology) bool {
	switch {
	case !g.Authorizes():
		return true
	case running != nil:
		return g.Allows(ctx, authz.ChangeTopology, g.confOf(running))
	default:
		return scope.Owner != "" && scope.Owner == g.User(ctx) && g.Allows(ctx, authz.SeeCluster, nil) || g.Allows(ctx, authz.Administer, nil)
	}
}

// CheckStates refuses a caller for whom AllowsStates is false, and records the decision in the audit log.
func (g *Guard) CheckStates(ctx context.Context, operation string, scope relay.Scope, running *model.Topology) error {
	var err error
	if !g.AllowsStates(ctx, scope, running) {
		err = apierr.Denied(fmt.Sprintf("%s does not have access to the keyed state of topology %s of the owner %s", authz.CallerOf(ctx), scope.Topology, scope.Owner))
	}
	return g.RecordStates(ctx, operation, scope, err)
}

// RecordStates writes a decision about the states of a scope to the audit log, and returns err.
func (g *Guard) RecordStates(ctx context.Context, operation string, scope relay.Scope, err error) error {
	return g.Record(ctx, fmt.Sprintf("%s of %s: %s", scope.Topology, scope.Owner, operation), err)
}
