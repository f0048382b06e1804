// SPDX-License-Identifier: Apache-2.0

package table

import (
	"bytes"
	"errors"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// TestKeysOfOneShard fills a table as a replica host or a new primary does, with keys whose hashes begin alike; then their values
// change in length. With one shard the table cannot know why they are alike.
func TestKeysOfOneShard(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	var keys [][]byte
	for n := int64(100_000_000); len(keys) < 9000; n++ {
		if key := strconv.AppendInt(nil, n, 10); segment.Hash(key)>>58 == 0 {
			keys = append(keys, key)
		}
	}
	for _, shards := range []int{1, 64} {
		table, err := New(newArena(t), 1, shards, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, value := range [][]byte{{1, 2}, {1, 2, 3}} {
			var b stateapi.Batch
			for _, key := range keys {
				b.Put(key, value)
			}
			if err := errors.Join(table.Apply(b.Bytes(), 0), table.Verify()); err != nil {
				t.Fatalf("%d shards: %v", shards, err)
			}
			for _, key := range keys {
				if got, _, err := table.Get(nil, key); !bytes.Equal(got, value) {
					t.Fatalf("%d shards: %s is %v: %v", shards, key, got, err)
				}
			}
			if s, _ := table.Segment(0); 1<<s.Depth < shards {
				t.Errorf("a segment of depth %d has the keys of one of %d shards", s.Depth, shards)
			}
		}
	}
}
