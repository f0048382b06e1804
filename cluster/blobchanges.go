// SPDX-License-Identifier: Apache-2.0

// This file holds the znodes from which a standby Nimbus learns of updated and deleted blobs. Storm has no counterpart.

package cluster

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
)

const (
	// blobChangesNode is written with each change that the list of keys may not show.
	blobChangesNode = "/gust-blob-changes"
	// blobDeletionsNode lists the latest deletions of users' blobs, oldest first.
	blobDeletionsNode = "/gust-blob-deletions"
	// maxBlobDeletions limits that list.
	maxBlobDeletions = 1000
)

// BlobDeletion records that a blob was deleted on purpose. A blob that is merely not listed may have been lost with the cluster state.
type BlobDeletion struct {
	Key  string    `json:"key"`
	Time time.Time `json:"time"`
}

// BlobChanges returns a number that changes whenever gust's Nimbus updates or deletes a blob.
func (s *State) BlobChanges(ctx context.Context) (int64, error) {
	_, changed, err := s.getSince(ctx, blobChangesNode, 0)
	return changed, err
}

// WatchBlobChanges calls changed at once and whenever the result of BlobChanges changes, until ctx ends.
func (s *State) WatchBlobChanges(ctx context.Context, changed func()) error {
	return s.watchData(ctx, blobChangesNode, func([]byte) { changed() })
}

// NoteBlobChange changes the result of BlobChanges.
func (s *State) NoteBlobChange(ctx context.Context) error {
	return s.set(ctx, blobChangesNode, nodeMark())
}

// BlobDeletions returns the latest deletions. A list that cannot be decoded is logged and counts as empty.
func (s *State) BlobDeletions(ctx context.Context) ([]BlobDeletion, error) {
	data, err := s.get(ctx, blobDeletionsNode)
	if err != nil || data == nil {
		return nil, err
	}
	deletions, err := znode.UnpackJSON[[]BlobDeletion](data)
	if err != nil {
		s.log.Warn("ignoring a list of deleted blobs that cannot be decoded", zap.Error(err))
	}
	return deletions, nil
}

// AddBlobDeletion records a deletion, and drops the oldest one if there are too many. Calls must not overlap.
func (s *State) AddBlobDeletion(ctx context.Context, deletion BlobDeletion) error {
	deletions, err := s.BlobDeletions(ctx)
	if err != nil {
		return err
	}
	deletions = append(slices.DeleteFunc(deletions, func(d BlobDeletion) bool { return d.Key == deletion.Key }), deletion)
	return znode.SetJSON(ctx, s.Nodes(), blobDeletionsNode, deletions[max(0, len(deletions)-maxBlobDeletions):])
}
