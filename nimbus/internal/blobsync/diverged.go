// SPDX-License-Identifier: Apache-2.0

// What happens to a replica that may differ from the latest version, while no running Nimbus holds that version.
//
// Such a replica may be older, because this Nimbus was down or its disk was restored, or newer, because an update was interrupted or the
// cluster state was restored. The content does not tell which. The leader therefore keeps the replica, but publishes it as a new version
// only if that replaces no other Nimbus's.

package blobsync

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// ErrOutdated means that another Nimbus has accepted an update that this one lacks.
var ErrOutdated = errors.New("this Nimbus has only an older version")

// replicaCall asks a Nimbus for its replica of a blob, whether or not that is the latest version. The answer is nil if it has none.
func replicaCall() extension.Method[string, *cluster.BlobContent] {
	return extension.Bind[string, *cluster.BlobContent](extension.BlobReplica)
}

// replica makes that call.
func (p *peers) replica(ctx context.Context, addr, key string) (content *cluster.BlobContent, err error) {
	err = p.call(ctx, addr, func(c *storm.NimbusClient) (err error) {
		content, err = replicaCall().Ask(ctx, c, key)
		return err
	})
	return content, err
}

// Serve makes a processor answer the calls with which Nimbuses compare their replicas.
func (r *Replicator) Serve(p thrift.TProcessor) {
	conflictsCall().Serve(p, func(context.Context, struct{}) ([]string, error) { return r.ownConflicts(), nil })
	replicaCall().Serve(p, func(ctx context.Context, key string) (*cluster.BlobContent, error) {
		content, _ := r.Catalog.Describe(ctx, key) // a damaged replica counts as missing
		return content, nil
	})
}

// CheckLatest returns an error that wraps [ErrOutdated] if a local blob must not be used. Supervisors take any other version for a newer
// one, so they would undo the update and restart their workers.
func (r *Replicator) CheckLatest(ctx context.Context, key string) error {
	latest, err := r.foreignVersion(ctx, key)
	if latest == nil {
		return err
	}
	if local, _ := r.Catalog.Describe(ctx, key); local == nil || sameData(local, latest) {
		return nil // The reader reports a missing or damaged blob.
	}
	return apierr.Refuse("%w of blob %q; start Nimbus %s, which accepted the latest, or upload the blob again", ErrOutdated, key, latest.Writer)
}

// CommitUpdate commits new content for an existing blob, with the latest metadata even if this Nimbus has missed a change of that.
func (r *Replicator) CommitUpdate(ctx context.Context, key string, upload *blobstore.Upload) error {
	latest, err := r.foreignVersion(ctx, key)
	if err != nil {
		return err
	}
	if latest != nil {
		meta := storm.NewSettableBlobMeta()
		if err := rpc.Decode(ctx, latest.Meta, meta); err != nil {
			r.Log.Warn("the metadata of a blob is not readable in the cluster state; keeping the local one", zap.String("blob", key), zap.Error(err))
		} else if err := r.Blobs.SetMeta(ctx, key, meta); err != nil {
			return err
		}
	}
	return upload.Commit()
}

// foreignVersion describes the latest version of a blob if another Nimbus has accepted it and this one is not known to hold it. It reads
// the cluster state, because a Nimbus may lead before its first survey. On a single Nimbus it does nothing.
func (r *Replicator) foreignVersion(ctx context.Context, key string) (latest *cluster.BlobContent, err error) {
	if r.cfg.Seeds < 2 && r.Running() < 2 && r.surveyed.Load() == 0 || r.Holds(key) {
		return latest, nil
	}
	b, err := r.Store.Blob(ctx, key)
	if b != nil && b.Content != nil && b.Content.Writer != r.Self().Addr() {
		latest = b.Content
	}
	if apierr.Damaged(ctx, err) {
		err = nil // The survey reports that.
	}
	return latest, err
}

// publishUncontested registers those of this leader's differing replicas as new versions that no other replica contradicts. It waits
// until as many Nimbuses run as nimbus.seeds names, because one that is down may have the latest version.
func (r *Replicator) publishUncontested(ctx context.Context, m *members) error {
	if len(m.live) < max(2, r.cfg.Seeds) || len(m.unfenced) > 0 || !r.Leader.Ready() {
		return nil
	}
	p := peers{replicator: r}
	var published []string
	defer func() { r.reloadFor(ctx, published) }() // The takeover may have marked their topologies as broken.
	for key, s := range r.keys(lacking) {
		local, _ := r.Catalog.Describe(ctx, key) // a damaged replica counts as missing
		if local == nil || s.blob.Content == nil || sameVersion(local, s.blob.Content) || len(m.sources(s.blob)) > 0 {
			continue
		}
		replicas := map[string]*cluster.BlobContent{m.self: local}
		for addr := range m.live {
			if addr == m.self {
				continue
			}
			var err error
			if replicas[addr], err = p.replica(ctx, addr, key); err != nil {
				return err
			}
		}
		if !uncontested(local, s.blob.Content.Writer, replicas) {
			continue
		}
		r.Log.Warn("no nimbus has the version of a blob that the cluster state describes; publishing the local one", zap.String("blob", key))
		if err := r.Catalog.Register(ctx, key); err != nil {
			return err
		}
		published = append(published, key)
	}
	return nil
}

// offerUndescribed registers a standby as the first holder of a blob that the cluster state does not describe, unless the leader has other
// content. The leader would replace its own with the standby's, which may come from an old disk.
func (r *Replicator) offerUndescribed(ctx context.Context, p *peers, m *members, b *cluster.Blob) error {
	if b.Content != nil || m.leads || m.unfenced[m.leader] {
		return nil
	}
	local, _ := r.Catalog.Describe(ctx, b.Key) // a damaged replica counts as missing
	if local == nil {
		return nil
	}
	leaders, err := p.replica(ctx, m.leader, b.Key)
	if err != nil || leaders != nil && !sameVersion(leaders, local) {
		return err
	}
	err = r.Store.HoldBlob(ctx, b, r.Self())
	r.note(b, err == nil)
	if errors.Is(err, cluster.ErrBlobChanged) {
		return nil // The next round reads it again.
	}
	return err
}

// uncontested reports whether the Nimbus that accepted the described version has the local content too, and no Nimbus has another.
// If that Nimbus has lost its disk, an update may have been lost with it, which must remain visible as a problem.
func uncontested(local *cluster.BlobContent, writer string, replicas map[string]*cluster.BlobContent) bool {
	for _, other := range replicas {
		if other != nil && !sameVersion(other, local) {
			return false
		}
	}
	return replicas[writer] != nil
}

func sameVersion(a, b *cluster.BlobContent) bool {
	return sameData(a, b) && slices.Equal(a.Meta, b.Meta)
}
