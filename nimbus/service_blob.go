// SPDX-License-Identifier: Apache-2.0

// The blob store's calls, with which users manage their files and supervisors download them.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/guard"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// downloadChunk is how many bytes one downloadBlobChunk returns; Storm's storm.blobstore.inputstream.buffer.size.bytes.
	downloadChunk = 64 << 10
	// listedKeys is how many keys one listBlobs returns at most.
	listedKeys = 100
)

// BeginCreateBlob starts the upload of a new blob and returns its session.
func (n *Nimbus) BeginCreateBlob(ctx context.Context, key string, meta *storm.SettableBlobMeta) (string, error) {
	if err := n.findBlob(ctx, key, false); err != nil && !apierr.IsKeyNotFound(err) { // The key may be in use on another Nimbus.
		return "", err
	}
	acl, err := authz.NormalizeBlobMeta(meta, n.guard.User(ctx), authz.BlobAll)
	if err := n.guard.Record(ctx, key, cmp.Or(err, n.guard.CheckKey(ctx, key, authz.BlobAll), n.guard.CheckContent(ctx, key))); err != nil {
		return "", err
	}
	upload, err := n.blobs.Create(ctx, key, acl)
	if err != nil {
		return "", apierr.FromBlobStore(key, err)
	}
	return n.openUpload(ctx, key, upload, true), nil
}

// BeginUpdateBlob starts an upload that replaces an existing blob, and returns its session.
func (n *Nimbus) BeginUpdateBlob(ctx context.Context, key string) (string, error) {
	if err := n.mayBlob(ctx, key, authz.BlobWrite); err != nil {
		return "", err
	}
	if err := n.guard.CheckContent(ctx, key); err != nil {
		return "", n.guard.Record(ctx, key, err)
	}
	upload, err := n.blobs.Update(key)
	if err != nil {
		return "", apierr.FromBlobStore(key, err)
	}
	return n.openUpload(ctx, key, upload, false), nil
}

func (n *Nimbus) openUpload(ctx context.Context, key string, upload *blobstore.Upload, fresh bool) (session string) {
	session = uuid.NewString()
	n.transfers.blobUploads.open(n.guard.Session(ctx, session), &blobUpload{key: key, fresh: fresh, upload: upload}, n.now())
	return session
}

// blobUpload is an upload in progress.
type blobUpload struct {
	key    string
	fresh  bool
	upload *blobstore.Upload
}

// UploadBlobChunk adds bytes to a blob.
func (n *Nimbus) UploadBlobChunk(ctx context.Context, session string, chunk []byte) error {
	return n.transfers.blobUploads.use(n.guard.Session(ctx, session), n.now(), func(u **blobUpload) error {
		_, err := (*u).upload.Write(chunk)
		return err
	})
}

// FinishBlobUpload durably stores an uploaded blob. It also registers and replicates it, so that a crash before the client's
// createStateInZookeeper cannot lose an acknowledged blob.
func (n *Nimbus) FinishBlobUpload(ctx context.Context, session string) error {
	u, err := n.transfers.blobUploads.end(n.guard.Session(ctx, session))
	if err != nil {
		return err
	}
	defer u.upload.Abort()
	if err := n.election.AssertLeader(); err != nil {
		return err
	}
	if err := n.guard.CheckContent(ctx, u.key); err != nil { // A topology may have begun to use the blob meanwhile.
		return n.guard.Record(ctx, u.key, err)
	}
	commit := u.upload.Commit
	if !u.fresh {
		if err := n.checkBlob(ctx, u.key, authz.BlobWrite); isDenied(err) { // The key may have passed to another user meanwhile.
			return n.guard.Record(ctx, u.key, err)
		}
		commit = func() error { return n.blobsync.CommitUpdate(ctx, u.key, u.upload) }
	}
	if err := n.catalog.Publish(ctx, u.key, commit); err != nil {
		return err
	}
	if err := n.replicateBlob(ctx, u.key); err != nil || u.fresh {
		return err
	}
	return n.multisite.Revise(ctx, func(t *model.Topology) bool {
		return slices.Contains(model.NamedBlobs(t.Code.Conf, t.Code.User), u.key)
	})
}

// CancelBlobUpload cancels an upload.
func (n *Nimbus) CancelBlobUpload(ctx context.Context, session string) error {
	u, err := n.transfers.blobUploads.end(n.guard.Session(ctx, session))
	if err != nil {
		return err
	}
	u.upload.Abort()
	return nil
}

// CreateStateInZookeeper has nothing to do, because FinishBlobUpload has announced the blob. An unknown key is only logged, as in Storm.
func (n *Nimbus) CreateStateInZookeeper(_ context.Context, key string) error {
	if !n.blobs.Has(key) {
		n.log.Warn("state of an unknown blob asked for", zap.String("blob", key))
	}
	return nil
}

// GetBlobMeta returns the access list and the version of a blob.
func (n *Nimbus) GetBlobMeta(ctx context.Context, key string) (*storm.ReadableBlobMeta, error) {
	if err := n.mayBlob(ctx, key, guard.AnyRight); err != nil {
		return nil, err
	}
	meta, err := n.blobs.Meta(ctx, key)
	if err != nil {
		return nil, apierr.FromBlobStore(key, err)
	}
	version, err := n.blobs.Version(key)
	if err != nil {
		return nil, apierr.FromBlobStore(key, err)
	}
	return &storm.ReadableBlobMeta{Settable: meta, Version: version}, nil
}

// SetBlobMeta replaces the access list of a blob.
func (n *Nimbus) SetBlobMeta(ctx context.Context, key string, meta *storm.SettableBlobMeta) error {
	if err := n.mayBlob(ctx, key, authz.BlobAdmin); err != nil {
		return err
	}
	acl, err := authz.NormalizeBlobMeta(meta, n.guard.User(ctx), authz.BlobAdmin)
	if err != nil {
		return err
	}
	if n.blobsync.Lacks(key) {
		return apierr.Refuse("change the metadata of blob %q: this Nimbus does not have its latest content", key)
	}
	if err := n.catalog.Publish(ctx, key, func() error { return n.blobs.SetMeta(ctx, key, acl) }); err != nil {
		return err
	}
	return n.replicateBlob(ctx, key)
}

// BeginBlobDownload opens a blob, and returns a session and the size, against which supervisors check the download.
func (n *Nimbus) BeginBlobDownload(ctx context.Context, key string) (*storm.BeginDownloadResult_, error) {
	if err := n.mayBlob(ctx, key, authz.BlobRead); err != nil {
		return nil, err
	}
	blob, err := n.blobs.Open(key)
	if err != nil {
		return nil, apierr.FromBlobStore(key, err)
	}
	session := uuid.NewString()
	n.transfers.blobDownloads.open(n.guard.Session(ctx, session), blob, n.now())
	return &storm.BeginDownloadResult_{Version: blob.Version, Session: session, DataSize: &blob.Size}, nil
}

// DownloadBlobChunk returns the next bytes of a blob. An empty result means that the download is complete, and ends the session.
func (n *Nimbus) DownloadBlobChunk(ctx context.Context, session string) ([]byte, error) {
	chunk := make([]byte, downloadChunk)
	err := n.transfers.blobDownloads.use(n.guard.Session(ctx, session), n.now(), func(blob **blobstore.Blob) error {
		got, err := io.ReadFull(*blob, chunk)
		chunk = chunk[:got]
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("download a blob: %w", err)
	}
	if len(chunk) == 0 {
		if blob, err := n.transfers.blobDownloads.end(n.guard.Session(ctx, session)); err == nil {
			_ = blob.Close() // only read
		}
	}
	return chunk, nil
}

// DeleteBlob removes a blob, unless a running topology needs it.
func (n *Nimbus) DeleteBlob(ctx context.Context, key string) error {
	if err := n.mayBlob(ctx, key, authz.BlobWrite); err != nil && !apierr.IsKeyNotFound(err) { // A lost blob may still be listed.
		return err
	}
	if id, ok := model.TopologyOfKey(key); ok && n.model.NeedsBlobs(id) {
		return &storm.IllegalStateException{Msg: fmt.Sprintf("Attempting to delete a blob of topology %s, which is not dead: %s", id, key)}
	}
	if id := n.catalog.UserOf(key); id != "" {
		return &storm.IllegalStateException{Msg: fmt.Sprintf("Attempting to delete blob %s, which topology %s uses", key, id)}
	}
	return n.catalog.Remove(ctx, key)
}

// ListBlobs returns the next hundred keys that the caller may read, and the session to continue with. An empty page ends the
// session.
func (n *Nimbus) ListBlobs(ctx context.Context, session string) (*storm.ListBlobsResult_, error) {
	if session == "" {
		if err := n.election.CheckLoaded(); err != nil {
			return nil, err
		}
		var keys []string
		for _, key := range n.blobs.Keys() {
			if n.checkBlob(ctx, key, authz.BlobRead) == nil && n.findBlob(ctx, key, true) == nil {
				keys = append(keys, key)
			}
		}
		session = uuid.NewString()
		n.transfers.blobLists.open(n.guard.Session(ctx, session), keys, n.now())
	}
	var page []string
	err := n.transfers.blobLists.use(n.guard.Session(ctx, session), n.now(), func(rest *[]string) error {
		page = (*rest)[:min(listedKeys, len(*rest))]
		*rest = (*rest)[len(page):]
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list blobs: %w", err)
	}
	if len(page) == 0 {
		_, _ = n.transfers.blobLists.end(n.guard.Session(ctx, session)) // it may have expired already
		page = []string{}
	}
	return &storm.ListBlobsResult_{Keys: page, Session: session}, nil
}

// GetBlobReplication returns the number of running Nimbuses that hold the latest version of a blob.
func (n *Nimbus) GetBlobReplication(ctx context.Context, key string) (int32, error) {
	if err := n.mayBlob(ctx, key, authz.BlobRead); err != nil {
		return 0, err
	}
	count, err := n.blobsync.Count(ctx, []string{key})
	return int32(count), err
}

// UpdateBlobReplication always fails, as it does with Storm's local blob store.
func (n *Nimbus) UpdateBlobReplication(ctx context.Context, key string, _ int32) (int32, error) {
	if err := n.mayBlob(ctx, key, authz.BlobAdmin); err != nil {
		return 0, err
	}
	return 0, apierr.Refuse("change the replication of blob %q: every Nimbus holds one replica", key)
}

// IsRemoteBlobExists reports whether there is a blob of this key.
func (n *Nimbus) IsRemoteBlobExists(ctx context.Context, key string) (bool, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return false, err
	}
	if err := n.checkBlob(ctx, key, guard.AnyRight); isDenied(err) {
		return false, n.guard.Record(ctx, key, err)
	}
	return n.blobs.Has(key) || n.blobsync.Lacks(key), nil
}
