// SPDX-License-Identifier: Apache-2.0

// Deleting a standby's replicas of blobs that no longer exist.

package blobsync

import (
	"context"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// prune deletes local blobs that are not listed, and reports whether it could decide on all of them.
//
// That a blob is not listed is never enough, because the cluster state may have been lost or restored from a backup. Either the leader
// has recorded a deletion that is later than the file, or the leader lacks the blob too and it is obsolete or recorded as deleted. The
// time of a file says nothing if the disk was copied.
func (r *Replicator) prune(ctx context.Context, m *members) (done bool, err error) {
	unlisted := slices.DeleteFunc(r.Blobs.Keys(), func(key string) bool { return r.lookup(key).blob != nil })
	if unlisted, err = r.Catalog.ApplyDeletions(ctx, unlisted); err != nil || len(unlisted) == 0 {
		return true, err
	}
	ids, err := r.Store.Storms(ctx)
	if err != nil {
		return false, err
	}
	deletions, err := r.Store.BlobDeletions(ctx)
	if err != nil {
		return false, err
	}
	done = true
	p := peers{replicator: r}
	for _, key := range unlisted {
		deleted := slices.ContainsFunc(deletions, func(d cluster.BlobDeletion) bool { return d.Key == key })
		if !deleted && !r.obsolete(key, ids) || m.leader == m.self {
			continue
		}
		err := p.call(ctx, m.leader, func(c *storm.NimbusClient) error {
			_, err := c.GetBlobMeta(ctx, key)
			return err
		})
		if !apierr.IsKeyNotFound(err) {
			done = false // The leader deletes its file last, or cannot answer yet.
			continue
		}
		if err := r.Catalog.Exclusive(func() error { return r.deleteUnlisted(ctx, key) }); err != nil {
			return false, err
		}
	}
	return done, nil
}

// obsolete reports whether an unlisted blob was seen leaving the list, or belongs to an ended topology while the cluster state is in use.
// ids are the stored topologies.
func (r *Replicator) obsolete(key string, ids []string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	id, ofTopology := model.TopologyOfKey(key)
	if ofTopology && slices.Contains(ids, id) {
		return false
	}
	return r.unlisted[key] || ofTopology && len(ids)+len(r.known) > 0
}

// deleteUnlisted deletes a local blob, unless it is listed again or this Nimbus has become the leader.
func (r *Replicator) deleteUnlisted(ctx context.Context, key string) error {
	b, err := r.Store.Blob(ctx, key)
	if err != nil || b != nil || r.members.Load().leads || !r.Blobs.Has(key) {
		return err
	}
	r.Log.Info("deleting the replica of a deleted blob", zap.String("blob", key))
	return r.Blobs.Delete(key)
}
