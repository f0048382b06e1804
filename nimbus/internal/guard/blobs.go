// SPDX-License-Identifier: Apache-2.0

// Who may read and change a blob.

package guard

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// AnyRight stands for the rights that reading a blob's metadata needs, which is any one of them.
const AnyRight int32 = 0

// isDaemon reports whether the caller has the rights as an administrator, or as a supervisor's user, who may read every blob.
func (g *Guard) isDaemon(ctx context.Context, rights int32) bool {
	return rights&^authz.BlobRead == 0 && g.IsSupervisor(ctx) || g.IsAdmin(ctx)
}

// CheckKey refuses a topology's own blobs to callers who may not change that topology. Storm leaves this to access lists, which are off
// by default, although these blobs hold the topology's code and the secrets of its conf.
func (g *Guard) CheckKey(ctx context.Context, key string, rights int32) error {
	if !g.Authorizes() {
		return nil
	}
	id, ok := model.TopologyOfKey(key)
	if !ok || g.isDaemon(ctx, rights) || rights&^authz.BlobRead == 0 && g.Allows(ctx, authz.Download, nil) {
		return nil
	}
	if t := g.Model.ByID(id); t != nil && g.Allows(ctx, authz.ChangeTopology, g.confOf(t)) {
		return nil
	}
	return apierr.Denied(fmt.Sprintf("%s does not have access to %s, which belongs to topology %s", authz.CallerOf(ctx), key, id))
}

// CheckContent refuses a caller who has the right to write a blob, but on whose content others rely. The daemons take a topology's owner
// and the blobs that it may read from its conf and code, so only a submit or a rebalance may write those. Storm's client reuses an
// artifact that another user has uploaded, so an update of it would change that user's running code.
func (g *Guard) CheckContent(ctx context.Context, key string) error {
	if !g.Authorizes() || g.IsAdmin(ctx) {
		return nil
	}
	if id, ok := model.TopologyOfKey(key); ok && (key == model.ConfKey(id) || key == model.CodeKey(id)) {
		return apierr.Denied(fmt.Sprintf("%s may not write %s; rebalance topology %s, or submit it again", authz.CallerOf(ctx), key, id))
	}
	for _, t := range g.Model.All() {
		if t.Readable() && slices.Contains(t.Code.User.DependencyArtifacts, key) && !g.Allows(ctx, authz.ChangeTopology, g.confOf(t)) {
			return apierr.Denied(fmt.Sprintf("%s may not write %s, which is an artifact of topology %s", authz.CallerOf(ctx), key, t.ID))
		}
	}
	return nil
}

// CheckACL refuses a caller to whom a blob's access list does not give the rights. meta is called only if the list is needed.
func (g *Guard) CheckACL(ctx context.Context, key string, rights int32, meta func() (*storm.SettableBlobMeta, error)) error {
	if !g.EnforceACL || g.isDaemon(ctx, rights) {
		return nil
	}
	stored, err := meta()
	if err != nil {
		return apierr.FromBlobStore(key, err)
	}
	switch has := authz.BlobRights(stored.Acl, g.User(ctx)); {
	case rights == AnyRight && has == 0:
		return apierr.Denied(fmt.Sprintf("%s does not have access to %s", authz.CallerOf(ctx), key))
	case rights&^has != 0:
		return apierr.Denied(fmt.Sprintf("%s does not have %s access to %s", authz.CallerOf(ctx), authz.RightsText(rights&^has), key))
	}
	return nil
}

// Session returns the key under which the caller's transfer with this id is kept, so that other users cannot continue it.
func (g *Guard) Session(ctx context.Context, id string) string {
	if !g.Secured() {
		return id
	}
	return fmt.Sprintf("%s%s%+q", id, userMark, g.User(ctx))
}

// userMark separates the id and the user in the key of a transfer.
const userMark = " of user "

// SessionUser returns a text that is equal for all keys that [Guard.Session] has made for one user.
func SessionUser(key string) string {
	_, user, _ := strings.Cut(key, userMark)
	return user
}
