// SPDX-License-Identifier: Apache-2.0

// This file shuffles entries before they are sent. A table is read in the order of its hashes. A site that runs gust 0.2.0 or
// older inserts keys in that order many times more slowly.

package remotereplica

import (
	"math/rand/v2"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// shuffleBytes is how much is shuffled at once. It covers many segments, because the first and the last segment of each
	// portion are still filled unevenly. batchBytes is the approximate size of a batch.
	shuffleBytes = 16 << 20
	batchBytes   = 1 << 20
)

// shuffleBuffer collects entries. The zero value is empty.
type shuffleBuffer struct {
	bytes   []byte
	entries []entryOffsets
}

// entryOffsets locates an entry in the buffer: the start of its key, the start of its value, and its end.
type entryOffsets struct{ key, value, end int32 }

func (p *shuffleBuffer) add(page []shard.Entry) {
	for _, e := range page {
		at := int32(len(p.bytes))
		p.bytes = append(append(p.bytes, e.Key...), e.Value...)
		p.entries = append(p.entries, entryOffsets{at, at + int32(len(e.Key)), int32(len(p.bytes))})
	}
}

// drain passes all entries to take in random order, and empties the buffer. A batch is valid only during the call.
func (p *shuffleBuffer) drain(take func(batch []byte) error) error {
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
