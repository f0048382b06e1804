// SPDX-License-Identifier: Apache-2.0

// The credentials of running topologies. They are stored in the cluster state, and leave it only in a site part for a trusted site.

package nimbus

import (
	"context"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/internal/credentials"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/thrift/storm"
)

// UploadNewCredentials adds credentials to those of a topology; its workers fetch them by themselves.
func (n *Nimbus) UploadNewCredentials(ctx context.Context, name string, creds *storm.Credentials) error {
	t, err := n.existingName(ctx, name)
	if err != nil {
		return err
	}
	if creds == nil {
		creds = storm.NewCredentials()
	}
	if err := credentials.CheckOwner(t, creds, n.guard.User(ctx), n.guard.Allows(ctx, authz.Administer, nil)); err != nil {
		return n.guard.Record(ctx, name, err)
	}
	if err := sitecoord.CheckShipping(t, creds); err != nil {
		return err
	}
	if err := n.credentials.Add(ctx, t.ID, creds.GetCreds()); err != nil {
		return err
	}
	return n.multisite.Revise(ctx, func(other *model.Topology) bool { return other.ID == t.ID })
}
