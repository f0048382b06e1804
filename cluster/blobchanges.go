// SPDX-License-Identifier: Apache-2.0

// This file holds the znodes from which a standby Nimbus learns of updated and deleted blobs. Storm has no counterpart.

package cluster

import (
	"context"
	"fmt"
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
	// maxBlobDeletions limits that list. Older deletions move to its children, which are numbered from 0 and never change.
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

// BlobDeletions returns the last deletion of each key that was ever deleted, oldest first. A list that cannot be decoded is logged
// and counts as empty.
func (s *State) BlobDeletions(ctx context.Context) ([]BlobDeletion, error) {
	all, err := readBlobDeletions(ctx, s.Nodes(), blobDeletionsNode) // It comes first, so that no deletion moves past the reader.
	if err != nil {
		return nil, err
	}
	pages, err := s.sorted(ctx, blobDeletionsNode)
	if err != nil {
		return nil, err
	}
	slices.Reverse(all)
	for _, page := range slices.Backward(pages) {
		older, err := readBlobDeletions(ctx, s.Nodes(), blobDeletionsNode+"/"+page)
		if err != nil {
			return nil, err
		}
		slices.Reverse(older)
		all = append(all, older...)
	}
	seen := make(map[string]bool, len(all))
	all = slices.DeleteFunc(all, func(d BlobDeletion) bool {
		again := seen[d.Key]
		seen[d.Key] = true
		return again
	})
	slices.Reverse(all)
	return all, nil
}

func readBlobDeletions(ctx context.Context, nodes znode.Conn, node string) ([]BlobDeletion, error) {
	data, err := nodes.Get(ctx, node)
	if err != nil || data == nil {
		return nil, err
	}
	deletions, err := znode.UnpackJSON[[]BlobDeletion](data)
	if err != nil {
		nodes.Log().Warn("ignoring a list of deleted blobs that cannot be decoded", zap.Error(err))
	}
	return deletions, nil
}

// AddBlobDeletion records a deletion. Calls must not overlap.
func (s *State) AddBlobDeletion(ctx context.Context, deletion BlobDeletion) error {
	deletions, err := readBlobDeletions(ctx, s.Nodes(), blobDeletionsNode)
	if err != nil {
		return err
	}
	deletions = append(slices.DeleteFunc(deletions, func(d BlobDeletion) bool { return d.Key == deletion.Key }), deletion)
	if len(deletions) > maxBlobDeletions {
		pages, err := s.children(ctx, blobDeletionsNode)
		if err != nil {
			return err
		}
		const moved = maxBlobDeletions / 2 // A Nimbus of gust 0.2.0 reads only the rest.
		if err := znode.SetJSON(ctx, s.Nodes(), fmt.Sprintf("%s/%010d", blobDeletionsNode, len(pages)), deletions[:moved]); err != nil {
			return err
		}
		deletions = deletions[moved:]
	}
	return znode.SetJSON(ctx, s.Nodes(), blobDeletionsNode, deletions)
}
