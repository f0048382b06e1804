// SPDX-License-Identifier: Apache-2.0

// This file reads single keys of a replica for a primary that is loading it. The newest part of the tail that has the key decides, and
// otherwise the base. Both are indexed in memory at the first look-up, for as long as the connection lasts.

package peer

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sort"
	"sync"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/shard"
)

// maxAnswerBytes is the size at which the answer to a look-up ends. The primary asks again for the remaining keys.
const maxAnswerBytes = 1 << 20

// lookUpIndexes has the indexes of one connection, which serves one state.
type lookUpIndexes struct {
	mu     sync.Mutex
	task   stateapi.Definition
	shards map[int]*replicaIndex
}

func (x *lookUpIndexes) of(task stateapi.Definition, shard int) *replicaIndex {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.task != task {
		x.task = task
		x.shards = map[int]*replicaIndex{}
	}
	if x.shards[shard] == nil {
		x.shards[shard] = &replicaIndex{}
	}
	return x.shards[shard]
}

// replicaIndex locates the keys of one replica.
type replicaIndex struct {
	mu      sync.Mutex     // held during a look-up; guards all below
	base    string         // the file that images describes
	images  []imagePlace   // in the order of their hashes
	first   part           // the first part of the tail, which changes whenever the tail is replaced
	parts   int            // how many parts of the tail are indexed
	cleared int            // the number of parts up to the last one that removes all keys, or 0
	newest  map[uint64]int // by hash, the newest part that has such a key
}

// imagePlace locates an image in a base file.
type imagePlace struct {
	first, last    uint64 // its hashes, according to a header whose checksum has not been verified
	offset, length int64
}

// lookUp answers kindLookUp. The request's body deletes the keys. The answer's puts those that exist, and deletes the others.
func (v *serverConn) lookUp(h head, keys []byte) (_ []item, answer []byte, _ error) {
	if err := h.checkOneShard(); err != nil {
		return nil, nil, err
	}
	k := v.host
	it := h.Items[0]
	k.lookUps.Add(1)
	index := v.indexes.of(h.Task, it.Shard)
	index.mu.Lock()
	defer index.mu.Unlock()
	defer k.lockFiles()()
	s, verdict := k.readable(h, it)
	items := []item{{Shard: it.Shard, Verdict: verdict}}
	if verdict != replica.Taken {
		return items, nil, nil
	}
	r := replicaReader{host: k, held: s, index: index}
	if s.Base != "" {
		base, err := os.Open(filepath.Join(k.dir, s.Base))
		if err != nil {
			return nil, nil, err
		}
		defer func() { _ = base.Close() }() // only read from
		r.base = base
	}
	if err := r.updateIndex(); err != nil {
		return nil, nil, err
	}
	answer, err := r.answer(keys)
	return items, answer, err
}

// replicaReader reads one replica during one look-up.
type replicaReader struct {
	host  *ReplicaHost
	held  hostedShard
	base  *os.File // nil if there is none
	index *replicaIndex
}

func (r replicaReader) answer(keys []byte) ([]byte, error) {
	var answer stateapi.Batch
	err := stateapi.Operations(keys, func(_ byte, key, _ []byte) error {
		if len(answer.Bytes()) >= maxAnswerBytes {
			return nil
		}
		v, err := r.find(key)
		if v.Found {
			answer.Put(key, v.Bytes)
		} else {
			answer.Delete(key)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer.Bytes(), nil
}

// updateIndex adds the parts that have joined the tail, or begins again if the replica has been merged.
func (r replicaReader) updateIndex() error {
	x := r.index
	tail := r.held.Tail
	sameTail := x.parts == 0 || x.parts <= len(tail)
	if sameTail && x.parts > 0 {
		sameTail = tail[0] == x.first
	}
	if x.newest == nil || x.base != r.held.Base || !sameTail {
		images, err := placeImages(r.base, r.held.BaseBytes)
		if err != nil {
			return fmt.Errorf("%s: %w", r.held.Base, err)
		}
		x.base = r.held.Base
		x.images = images
		x.parts = 0
		x.cleared = 0
		x.newest = map[uint64]int{}
	}
	parts := r.host.journal.Parts()
	defer parts.Close()
	for ; x.parts < len(tail); x.parts++ {
		body, err := r.host.readPartFrom(parts, tail[x.parts])
		if err == nil {
			err = x.add(body)
		}
		if err != nil {
			return err
		}
		x.first = tail[0]
	}
	return nil
}

// add indexes the next part of the tail.
func (x *replicaIndex) add(body []byte) error {
	if isClear(body) {
		clear(x.newest)
		x.cleared = x.parts + 1
		return nil
	}
	return stateapi.Operations(body, func(_ byte, key, _ []byte) error {
		x.newest[segment.Hash(key)] = x.parts
		return nil
	})
}

// placeImages reads the headers of the images in a base file.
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

func (r replicaReader) find(key []byte) (shard.Value, error) {
	hash := segment.Hash(key)
	if newest, changed := r.index.newest[hash]; changed {
		for i := newest; i >= r.index.cleared; i-- { // The first part has the key, unless another key has the same hash.
			v, there, err := r.findInPart(r.held.Tail[i], key)
			if there || err != nil {
				return v, err
			}
		}
	}
	if r.index.cleared > 0 {
		return shard.Value{}, nil
	}
	return r.findInBase(hash, key)
}

func (r replicaReader) findInPart(p part, key []byte) (v shard.Value, there bool, _ error) {
	body, err := r.host.readPart(p)
	if err != nil {
		return v, false, err
	}
	err = stateapi.Operations(body, func(op byte, k, value []byte) error {
		if bytes.Equal(k, key) {
			v = shard.Value{Bytes: value, Found: op == stateapi.OpPut}
			there = true
		}
		return nil
	})
	return v, there, err
}

// findInBase searches the image that covers a hash. If none does, it searches both neighbours of the gap: a flipped bit in a header could
// have made that gap, and the search verifies their checksums.
func (r replicaReader) findInBase(hash uint64, key []byte) (v shard.Value, err error) {
	images := r.index.images
	next := sort.Search(len(images), func(i int) bool { return images[i].last >= hash })
	from := max(next-1, 0)
	if next < len(images) && images[next].first <= hash {
		from = next
	}
	for _, image := range images[from:min(next+1, len(images))] {
		v.Bytes, v.Found, err = r.host.finder.Find(io.NewSectionReader(r.base, image.offset, image.length), key)
		if v.Found || err != nil {
			break
		}
	}
	return v, err
}
