// SPDX-License-Identifier: Apache-2.0

// Operations on blobs that concern the cluster state or the topologies.

package catalog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Run creates the blobs' backup copies and trims the store's journal until ctx ends, so that submits do not wait for either.
func (bc *Catalog) Run(ctx context.Context) error {
	for {
		if err := bc.Blobs.MakeBackupCopies(ctx); err != nil && ctx.Err() == nil {
			bc.Log.Warn("cannot create the backup copy of a blob", zap.Error(err))
		}
		if err := bc.Blobs.Trim(); err != nil {
			bc.Log.Warn("cannot trim the blob store's journal", zap.Error(err))
		}
		if err := clock.Wait(ctx, max(bc.cfg.MonitorEvery, time.Second)); err != nil {
			return err
		}
	}
}

// UserOf returns the id of a topology whose workers need this blob, or "".
func (bc *Catalog) UserOf(key string) string {
	for _, t := range bc.Model.All() {
		if slices.Contains(model.NamedBlobs(t.Code.Conf, t.Code.User), key) {
			return t.ID
		}
	}
	return ""
}

// KeysOf returns the keys of the stored blobs that belong to a topology.
func (bc *Catalog) KeysOf(id string) []string {
	return slices.DeleteFunc(bc.Blobs.Keys(), func(key string) bool {
		of, ok := model.TopologyOfKey(key)
		return !ok || of != id
	})
}

// Discard deletes the local blobs of a topology that was not stored. The cleaner removes any that remain.
func (bc *Catalog) Discard(id string) {
	for _, key := range bc.KeysOf(id) {
		if err := bc.Blobs.Delete(key); err != nil && !errors.Is(err, blobstore.ErrNotFound) {
			bc.Log.Warn("blob of a failed submit not removed", zap.String("blob", key), zap.Error(err))
		}
	}
}

// Rewrite replaces the content of a blob, and registers the new version.
func (bc *Catalog) Rewrite(ctx context.Context, key string, content []byte) error {
	upload, err := bc.Blobs.Update(key)
	if err != nil {
		return err
	}
	defer upload.Abort()
	if _, err := upload.Write(content); err != nil {
		return err
	}
	return bc.Publish(ctx, key, upload.Commit)
}

// Replace replaces the content of a blob with that of a file, and registers the new version.
func (bc *Catalog) Replace(ctx context.Context, key, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // only read
	upload, err := bc.Blobs.Update(key)
	if err != nil {
		return err
	}
	defer upload.Abort()
	if _, err := io.Copy(upload, file); err != nil {
		return err
	}
	return bc.Publish(ctx, key, upload.Commit)
}

// maxBlob bounds a conf or code blob that is read into memory, in bytes as it is stored.
const maxBlob = 64 << 20

// ReadCode reads the blobs of a topology.
func (bc *Catalog) ReadCode(ctx context.Context, id string) (*model.Code, error) {
	packed, err := bc.Blobs.Read(model.ConfKey(id), maxBlob)
	if err != nil {
		return nil, err
	}
	conf, err := cluster.DecodeConf(packed)
	if err != nil {
		return nil, fmt.Errorf("read conf of topology %s: %w", id, err)
	}
	if packed, err = bc.Blobs.Read(model.CodeKey(id), maxBlob); err != nil {
		return nil, err
	}
	user := storm.NewStormTopology()
	if err := cluster.Decode(ctx, packed, user); err != nil {
		return nil, fmt.Errorf("read code of topology %s: %w", id, err)
	}
	return model.NewCode(conf, user)
}
