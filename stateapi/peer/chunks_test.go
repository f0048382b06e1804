// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"pgregory.net/rapid"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// TestChunksEndWithImages cuts images of all sizes into chunks. The chunks cover all bytes, and only an image that is larger than a
// chunk is split.
func TestChunksEndWithImages(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var all []byte
		ends := []int{0}
		for _, n := range rapid.SliceOfN(rapid.IntRange(segment.HeaderSize, 5*chunk), 0, 6).Draw(t, "sizes") {
			all = appendImage(all, bytes.Repeat([]byte{0xff}, n))
			ends = append(ends, len(all))
		}
		at := 0
		err := eachChunk(bytes.NewReader(all), int64(len(all)), func(length int64) error {
			at += int(length)
			if length <= 0 || length > maxChunk {
				t.Errorf("a chunk has %d bytes, want 1 to %d", length, maxChunk)
			}
			if length < maxChunk && !slices.Contains(ends, at) {
				t.Errorf("a chunk of %d bytes ends at %d, want the end of an image: %v", length, at, ends)
			}
			if length > chunk && slices.ContainsFunc(ends, func(end int) bool { return at-int(length) < end && end < at }) {
				t.Errorf("a piece of %d bytes that ends at %d has several images of %v", length, at, ends)
			}
			return nil
		})
		if err != nil || at != len(all) {
			t.Fatalf("%d of %d bytes, %v", at, len(all), err)
		}
		if len(all) == 0 {
			return
		}
		if err := eachChunk(bytes.NewReader(all), int64(len(all)-1), func(int64) error { return nil }); !errors.Is(err, stateapi.ErrCorrupt) {
			t.Errorf("a truncated image: %v", err)
		}
	})
}

func TestUrgentChunkStopsWaiting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		p := chunkWriter{
			ctx: t.Context(), peers: New(Config{CopyBytes: 1 << 10}, zap.NewNop()), send: func([]byte) error { return nil },
			urgent: func() bool { return time.Since(began) >= 2*time.Second },
		}
		if err := errors.Join(p.image(make([]byte, 4<<20)), p.flush()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began).Round(time.Second); took != 2*time.Second {
			t.Errorf("a transfer that became urgent after 2 s took %v of a fake clock", took)
		}
	})
}

func TestReplicasKeepToTheirBandwidth(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := chunkWriter{ctx: t.Context(), peers: New(Config{CopyBytes: 1 << 20}, zap.NewNop()), send: func([]byte) error { return nil }}
		began := time.Now()
		if err := errors.Join(p.image(make([]byte, 4<<20)), p.flush()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began).Round(time.Second); took != 4*time.Second {
			t.Errorf("4 MB at 1 MB a second took %v of a fake clock", took)
		}
	})
}
