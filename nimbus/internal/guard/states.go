// SPDX-License-Identifier: Apache-2.0

// Who may use the content of keyed states.

package guard

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/internal/access"
	"github.com/gust-stream/gust/internal/statecall"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// CheckStates refuses a caller who may not read and replace the states of a scope. Those of a running topology belong to the users who
// may change it. Otherwise running is nil, and they belong to their owner and the administrators.
func (g *Guard) CheckStates(ctx context.Context, operation string, scope statecall.Scope, running *model.Topology) error {
	var allowed bool
	switch {
	case !g.Authorizes():
		allowed = true
	case running != nil:
		allowed = g.Allows(ctx, access.ChangeTopology, g.confOf(running))
	default:
		allowed = scope.Owner != "" && scope.Owner == g.User(ctx) && g.Allows(ctx, access.SeeCluster, nil) || g.Allows(ctx, access.Administer, nil)
	}
	var err error
	if !allowed {
		err = apierr.Denied(fmt.Sprintf("%s does not have access to the keyed state of topology %s of the owner %s", access.CallerOf(ctx), scope.Topology, scope.Owner))
	}
	return g.Record(ctx, fmt.Sprintf("%s of %s: %s", scope.Topology, scope.Owner, operation), err)
}
