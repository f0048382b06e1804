// SPDX-License-Identifier: Apache-2.0

// This file takes entries out of the order of their hashes. A table that grows by keys in that order has them all at one end of a segment, and
// takes many times as long.

package depot

import (
	"math/rand/v2"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// poolBytes are mixed at once: many segments, since the first and the last one still suffer. batchBytes is about the size of a batch.
	poolBytes  = 16 << 20
	batchBytes = 1 << 20
)

// pool collects entries. The zero value is empty.
type pool struct {
	bytes   []byte
	entries []pooled
}

// pooled says where in the bytes a key begins, its value begins, and that ends.
type pooled struct{ key, value, end int32 }

func (p *pool) add(page []shard.Entry) {
	for _, e := range page {
		at := int32(len(p.bytes))
		p.bytes = append(append(p.bytes, e.Key...), e.Value...)
		p.entries = append(p.entries, pooled{at, at + int32(len(e.Key)), int32(len(p.bytes))})
	}
}

// drain gives all entries in batches, which are valid during the call, and leaves the pool empty.
func (p *pool) drain(take func(batch []byte) error) error {
	rand.Shuffle(len(p.entries), func(i, j int) { p.entries[i], p.entries[j] = p.entries[j], p.entries[i] })
	var batch stateapi.Batch
	for i, e := range p.entries {
		batch.Put(p.bytes[e.key:e.value], p.bytes[e.value:e.end])
		if len(batch.Bytes()) < batchBytes && i < len(p.entries)-1 {
			continue
		}
		if err := take(batch.Bytes()); err != nil {
			return err
		}
		batch.Reset()
	}
	p.bytes, p.entries = p.bytes[:0], p.entries[:0]
	return nil
}
