// SPDX-License-Identifier: Apache-2.0

// This file indexes replicas in memory, so that a look-up reads only one part or one image (serve_lookup.go).
//
// Building an index takes longer for a larger replica, and a recovering task would wait for that. The host therefore keeps the indexes of
// its large replicas current. A small replica is indexed at its first look-up.

package peer

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

const (
	// largeBaseBytes is the size of a base from which its replica is indexed in advance.
	largeBaseBytes = 1 << 20
	// indexPause is the minimum time between two updates of the large replicas' indexes.
	indexPause = time.Second
)

// hostedID names a replica on this host.
type hostedID struct {
	task  stateapi.Definition
	shard int
}

// replicaIndexes holds the key index of each indexed replica on this host. Its zero value is ready to use.
type replicaIndexes struct {
	mu  sync.Mutex
	all map[hostedID]*replicaIndex
}

func (x *replicaIndexes) of(id hostedID) *replicaIndex {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.all == nil {
		x.all = map[hostedID]*replicaIndex{}
	}
	if x.all[id] == nil {
		x.all[id] = &replicaIndex{}
	}
	return x.all[id]
}

func (x *replicaIndexes) keepOnly(wanted map[hostedID]bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	maps.DeleteFunc(x.all, func(id hostedID, _ *replicaIndex) bool { return !wanted[id] })
}

// replicaIndex says which image or part of one replica has a key, so that a look-up need not read the whole replica.
type replicaIndex struct {
	mu      sync.Mutex       // guards the fields below; taken before filesMu
	base    string           // the base file that was indexed; the index is invalid once the replica has another base
	images  []imagePlace     // where each image is in the base file, in the order of their key hashes
	first   part             // the tail's first part when it was indexed; the index is invalid once that part differs
	parts   int              // how many parts of the tail are indexed
	cleared int              // how many of the tail's first parts look-ups skip, because the last of them removes all keys
	newest  map[uint32]int32 // maps the low 32 bits of a key's hash to the newest part of the tail with a matching key
}

// imagePlace locates an image in a base file.
type imagePlace struct {
	first, last    uint64 // the image's range of key hashes, from a header whose checksum has not been verified
	offset, length int64
}

// shortHash returns the low 32 bits of a key's hash, which halves the memory of an index. The keys of a shard differ in these bits.
func shortHash(hash uint64) uint32 { return uint32(hash) }

// runIndexer keeps the indexes of large replicas current, until ctx ends.
func (k *ReplicaHost) runIndexer(ctx context.Context) {
	for {
		large := k.largeReplicas()
		// The indexes of small replicas are dropped, except while a recovery may be looking up keys in them.
		if k.fetches.Load() == 0 {
			k.indexes.keepOnly(large)
		}
		for id := range large {
			if ctx.Err() != nil {
				return
			}
			// A failure to index a replica is only logged, because Scrub and the look-ups detect and handle a damaged replica.
			if err := k.refreshIndex(id); err != nil {
				k.log.Debug("cannot index a replica", zap.Any("state", id.task.Name), zap.Int("shard", id.shard), zap.Error(err))
			}
		}
		k.removeObsolete()              // Obsolete files could not be removed while the indexing read the replicas, so remove them now.
		_ = clock.Wait(ctx, indexPause) // The error is ignored, because the following select notices the end of ctx.
		select {
		case <-ctx.Done():
			return
		case <-k.unindexed:
		}
	}
}

// isLarge reports whether a replica is complete, not erasure-coded, and large enough to be indexed before its first look-up.
func (s *hostedShard) isLarge() bool {
	return s.Complete && !s.Stripe.Coded() && s.BaseBytes >= largeBaseBytes
}

func (k *ReplicaHost) largeReplicas() map[hostedID]bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	large := map[hostedID]bool{}
	for _, t := range k.tasks {
		for i, s := range t.shards {
			if s.isLarge() {
				large[hostedID{t.def, i}] = true
			}
		}
	}
	return large
}

// refreshIndex brings the key index of a replica up to date. It does nothing if the replica is no longer large enough to be indexed in
// advance.
func (k *ReplicaHost) refreshIndex(id hostedID) error {
	index := k.indexes.of(id)
	index.mu.Lock()
	defer index.mu.Unlock()
	defer k.lockFiles()()
	held := k.currentOf(id)
	if !held.isLarge() {
		return nil
	}
	return k.updateIndex(index, held)
}

// currentOf returns the metadata of a replica, which is zero if the host lacks it.
func (k *ReplicaHost) currentOf(id hostedID) hostedShard {
	k.mu.Lock()
	defer k.mu.Unlock()
	t := k.tasks[id.task.Name]
	if t == nil || t.def != id.task || t.shards[id.shard] == nil {
		return hostedShard{}
	}
	return *t.shards[id.shard]
}

// describes reports whether the index is still valid for a replica, which means that the replica has at most gained parts since it was
// indexed.
func (x *replicaIndex) describes(held hostedShard) bool {
	if x.newest == nil || x.base != held.Base || x.parts > len(held.Tail) {
		return false
	}
	return x.parts == 0 || held.Tail[0] == x.first
}

// updateIndex indexes the parts that have joined the replica's tail, or rebuilds the index if the replica has been merged. The caller holds
// the index's mu and filesMu.
func (k *ReplicaHost) updateIndex(x *replicaIndex, held hostedShard) error {
	if !x.describes(held) {
		images, err := k.imagesOf(held)
		if err != nil {
			return fmt.Errorf("%s: %w", held.Base, err)
		}
		x.base = held.Base
		x.images = images
		x.parts = 0
		x.cleared = 0
		x.newest = map[uint32]int32{}
	}
	parts := k.journal.Parts()
	defer parts.Close()
	for ; x.parts < len(held.Tail); x.parts++ {
		body, err := k.readPartFrom(parts, held.Tail[x.parts])
		if err == nil {
			err = x.add(body)
		}
		if err != nil {
			return err
		}
		x.first = held.Tail[0]
	}
	return nil
}

// imagesOf locates the images of a replica's base. The caller holds filesMu.
func (k *ReplicaHost) imagesOf(held hostedShard) ([]imagePlace, error) {
	if held.Base == "" {
		return nil, nil
	}
	base, err := os.Open(filepath.Join(k.dir, held.Base))
	if err != nil {
		return nil, err
	}
	defer func() { _ = base.Close() }() // The file was only read, so an error in closing it loses nothing.
	return placeImages(base, held.BaseBytes)
}

// add enters the keys of the tail's next part into the index. A part that removes all keys empties the index of the tail instead.
func (x *replicaIndex) add(body []byte) error {
	if isClear(body) {
		clear(x.newest)
		x.cleared = x.parts + 1
		return nil
	}
	return stateapi.Operations(body, func(_ byte, key, _ []byte) error {
		x.newest[shortHash(segment.Hash(key))] = int32(x.parts)
		return nil
	})
}

// placeImages returns the offset, the length and the range of key hashes of each image in a base file. It reads only the images' headers.
func placeImages(base io.ReaderAt, size int64) (images []imagePlace, _ error) {
	var start [8 + segment.HeaderSize]byte
	for at := int64(0); at < size; {
		if _, err := base.ReadAt(start[:], at); err != nil {
			return nil, asDamage(err)
		}
		length := binary.LittleEndian.Uint64(start[:])
		if length < segment.HeaderSize || length > uint64(max(size-at-8, 0)) {
			return nil, fmt.Errorf("an image of %d bytes at offset %d of %d: %w", length, at, size, stateapi.ErrCorrupt)
		}
		prefix := segment.Prefix(start[8:])
		image := imagePlace{first: prefix, last: prefix | ^uint64(0)>>segment.Depth(start[8:]), offset: at + 8, length: int64(length)}
		if len(images) > 0 && image.last <= images[len(images)-1].last {
			return nil, fmt.Errorf("the image at offset %d is out of order", at)
		}
		images = append(images, image)
		at = image.offset + image.length
	}
	return images, nil
}
