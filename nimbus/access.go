// SPDX-License-Identifier: Apache-2.0

// The checks that a blob exists on this Nimbus, and that the caller may use it.

package nimbus

import (
	"context"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/storm"
)

// mayBlob checks that a blob exists and that the caller has the rights to it, and records the decision.
func (n *Nimbus) mayBlob(ctx context.Context, key string, rights int32) error {
	found := n.findBlob(ctx, key, rights&^authz.BlobRead == 0)
	switch {
	case found == nil:
		return n.guard.Record(ctx, key, n.checkBlob(ctx, key, rights))
	case apierr.IsKeyNotFound(found): // A lost blob can still be deleted, and it has no access list.
		if err := n.guard.CheckKey(ctx, key, rights); err != nil {
			return n.guard.Record(ctx, key, err)
		}
	}
	return found
}

// checkBlob checks the caller's rights to a blob that this Nimbus has.
func (n *Nimbus) checkBlob(ctx context.Context, key string, rights int32) error {
	if err := n.guard.CheckKey(ctx, key, rights); err != nil {
		return err
	}
	return n.guard.CheckACL(ctx, key, rights, func() (*storm.SettableBlobMeta, error) { return n.blobs.Meta(ctx, key) })
}

// userMayDelete reports whether a blob's access list lets a user delete it.
func (n *Nimbus) userMayDelete(ctx context.Context, user, key string) bool {
	if !n.cfg.EnforceACL {
		return true
	}
	meta, err := n.blobs.Meta(ctx, key)
	return err == nil && authz.BlobRights(meta.Acl, user)&authz.BlobWrite != 0
}

// findBlob checks that this Nimbus has a blob. The leader first fetches one that it lacks. Neither serves a version that another Nimbus
// has replaced. A standby serves only reads, and never says that a blob does not exist, because it may be behind.
func (n *Nimbus) findBlob(ctx context.Context, key string, reading bool) error {
	if err := n.election.CheckLoaded(); err != nil {
		if reading && n.blobsync.Holds(key) && n.blobs.Has(key) {
			return nil
		}
		return err
	}
	if err := blobstore.CheckKey(key); err != nil {
		return apierr.FromBlobStore(key, err)
	}
	err := n.blobsync.Ensure(ctx, key)
	switch {
	case n.blobs.Has(key) && reading:
		return n.blobsync.CheckLatest(ctx, key)
	case n.blobs.Has(key):
		return nil
	case err != nil:
		return apierr.Refuse("%s", err.Error()) // not the other Nimbus's exception
	default:
		return &storm.KeyNotFoundException{Msg: key}
	}
}
