// SPDX-License-Identifier: Apache-2.0

// The credentials of running topologies. They are stored in the cluster state, and leave it only in a site part for a trusted site.

package nimbus

import (
	"context"
	"fmt"
	"maps"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/multisite"
	"github.com/gust-stream/gust/thrift/storm"
)

// UploadNewCredentials adds credentials to those of a topology; its workers fetch them by themselves.
func (n *Nimbus) UploadNewCredentials(ctx context.Context, name string, creds *storm.Credentials) error {
	if err := n.election.CheckLoaded(); err != nil {
		return err
	}
	t := admitted(ctx, n.model.BySiteName(name))
	if t == nil {
		return apierr.UnknownName(name)
	}
	if owner := creds.GetTopoOwner(); owner != "" && owner != t.Base.GetOwner() {
		return apierr.Denied(fmt.Sprintf("credentials are for owner %s, but topology %s belongs to %s", owner, name, t.Base.GetOwner()))
	}
	if err := multisite.CheckShipping(t, creds); err != nil {
		return err
	}
	if err := n.addCredentials(ctx, t.ID, creds.GetCreds()); err != nil {
		return err
	}
	return n.multisite.Revise(ctx, func(other *model.Topology) bool { return other.ID == t.ID })
}

func (n *Nimbus) addCredentials(ctx context.Context, id string, creds map[string]string) error {
	return n.model.Change(id, func(*model.Topology) error {
		old, err := n.cluster.Credentials(ctx, id)
		if err != nil {
			return err
		}
		next := &storm.Credentials{Creds: map[string]string{}}
		if old != nil {
			maps.Copy(next.Creds, old.Creds)
		}
		maps.Copy(next.Creds, creds)
		return n.cluster.SetCredentials(ctx, id, next)
	})
}
