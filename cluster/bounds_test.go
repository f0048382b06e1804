// SPDX-License-Identifier: Apache-2.0

// This file tests that no znode grows with the number of deleted blobs.

package cluster_test

import (
	"strconv"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
)

func TestOldBlobDeletionsMoveToAnotherZnode(t *testing.T) {
	t.Parallel()
	const node = "/gust-blob-deletions"
	const limit = 1000
	s := startZK(t).connect()
	full := make([]cluster.BlobDeletion, limit)
	for i := range full {
		full[i].Key = strconv.Itoa(i)
	}
	testbed.Must(t, znode.SetJSON(t.Context(), s.Nodes(), node, full))
	testbed.Must(t, s.AddBlobDeletion(t.Context(), cluster.BlobDeletion{Key: "new"}))
	newest, _, err := znode.ReadJSON[[]cluster.BlobDeletion](t.Context(), s.Nodes(), node)
	testbed.Must(t, err)
	if len(newest) > limit {
		t.Errorf("the znode has %d deletions, want at most %d", len(newest), limit)
	}
	if all := must(s.BlobDeletions(t.Context()))(t); len(all) != limit+1 {
		t.Errorf("%d deletions are known, want all %d", len(all), limit+1)
	}
}
