// SPDX-License-Identifier: Apache-2.0

// This file reads single keys of a replica for a primary that is loading it. A key's value comes from the newest part of the tail that has
// the key, and otherwise from the base. host_index.go locates a key in both.

package peer

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"sort"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/shard"
)

// maxAnswerBytes is the size at which the answer to a look-up ends. The primary asks again for the remaining keys.
const maxAnswerBytes = 1 << 20

// maxKeysAhead is the most keys of one look-up whose segments the disk is asked to read ahead.
const maxKeysAhead = 128

// lookUp answers kindLookUp. Both bodies are encoded as batches. The request has a delete operation for each key to read. The answer has a
// put for each key that exists, and a delete for each key that does not.
func (v *serverConn) lookUp(h head, keys []byte) (_ []item, answer []byte, _ error) {
	if err := h.checkOneShard(); err != nil {
		return nil, nil, err
	}
	k := v.host
	it := h.Items[0]
	k.lookUps.Add(1)
	index := k.indexes.of(hostedID{h.Task, it.Shard})
	index.mu.Lock()
	defer index.mu.Unlock()
	defer k.lockFiles()()
	s, verdict := k.readable(h, it)
	items := []item{{Shard: it.Shard, Verdict: verdict}}
	if verdict != replica.Taken {
		return items, nil, nil
	}
	if err := k.updateIndex(index, s); err != nil {
		return nil, nil, err
	}
	r := replicaReader{host: k, held: s, index: index}
	if s.Base != "" {
		base, err := os.Open(filepath.Join(k.dir, s.Base))
		if err != nil {
			return nil, nil, err
		}
		defer func() { _ = base.Close() }() // The file was only read, so an error in closing it loses nothing.
		r.base = base
	}
	r.readAhead(keys)
	answer, err := r.answer(keys)
	return items, answer, err
}

// replicaReader reads one replica during one look-up.
type replicaReader struct {
	host  *ReplicaHost
	held  hostedShard
	base  *os.File // the open base file, or nil if the replica has no base
	index *replicaIndex
}

// readAhead asks the disk to prefetch the segments of a look-up's later keys while the first key is searched.
func (r replicaReader) readAhead(keys []byte) {
	count := 0
	// The error is ignored, because replicaReader.answer reports a malformed request when it reads the same keys.
	_ = stateapi.Operations(keys, func(_ byte, key, _ []byte) error {
		count++
		if count == 1 || count > maxKeysAhead {
			return nil
		}
		for _, image := range r.imagesFor(segment.Hash(key)) {
			platform.ReadAhead(r.base, image.offset, min(image.length, segment.SlotSize))
		}
		return nil
	})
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

func (r replicaReader) find(key []byte) (shard.Value, error) {
	hash := segment.Hash(key)
	if newest, changed := r.index.newest[shortHash(hash)]; changed {
		// The index names the newest part of the tail that has a key with the same short hash. Older parts are searched only if that part
		// has a different key with this hash.
		for i := int(newest); i >= r.index.cleared; i-- {
			v, found, err := r.findInPart(r.held.Tail[i], key)
			if found || err != nil {
				return v, err
			}
		}
	}
	if r.index.cleared > 0 {
		return shard.Value{}, nil
	}
	return r.findInBase(hash, key)
}

func (r replicaReader) findInPart(p part, key []byte) (v shard.Value, found bool, _ error) {
	body, err := r.host.readPart(p)
	if err != nil {
		return v, false, err
	}
	err = stateapi.Operations(body, func(op byte, k, value []byte) error {
		if bytes.Equal(k, key) {
			v = shard.Value{Bytes: value, Found: op == stateapi.OpPut}
			found = true
		}
		return nil
	})
	return v, found, err
}

// imagesFor returns the image of the base that covers a key's hash. If no image does, it returns both neighbours of the gap: a flipped bit
// in a header could have made that gap, and the search verifies their checksums.
func (r replicaReader) imagesFor(hash uint64) []imagePlace {
	images := r.index.images
	next := sort.Search(len(images), func(i int) bool { return images[i].last >= hash })
	from := max(next-1, 0)
	if next < len(images) && images[next].first <= hash {
		from = next
	}
	return images[from:min(next+1, len(images))]
}

func (r replicaReader) findInBase(hash uint64, key []byte) (v shard.Value, err error) {
	for _, image := range r.imagesFor(hash) {
		v.Bytes, v.Found, err = r.host.finder.Find(io.NewSectionReader(r.base, image.offset, image.length), key)
		if v.Found || err != nil {
			break
		}
	}
	return v, err
}
