// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file reuses the memory of fetched records, which would otherwise be most of what a source allocates.

import (
	"math/bits"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// pools implements kgo.PoolRecords and kgo.PoolDecompressBytes.
type pools struct {
	records slicePool[kgo.Record]
	bytes   slicePool[byte]
}

func (p *pools) GetRecords(n int) []kgo.Record   { return p.records.get(n, 1) }
func (p *pools) PutRecords(records []kgo.Record) { p.records.put(records) }
func (p *pools) PutDecompressBytes(data []byte)  { p.bytes.put(data) }

// GetDecompressBytes accepts a wide range of sizes, because the result's is unknown. The client grows a slice that is too small.
func (p *pools) GetDecompressBytes(compressed []byte, _ kgo.CompressionCodecType) []byte {
	return p.bytes.get(2*len(compressed), 4)
}

// slicePool keeps slices by the logarithm of their capacity. The client clears the whole capacity of a slice that it returns, so a small
// batch must not get a large one.
type slicePool[T any] [bits.UintSize + 1]sync.Pool

// get returns an empty slice with room for n elements. It tries so many size classes, the largest first.
func (p *slicePool[T]) get(n, classes int) []T {
	least := bits.Len(uint(max(n, 1) - 1))
	for class := least + classes - 1; class >= least; class-- {
		if s, ok := p[class].Get().(*[]T); ok {
			return (*s)[:0]
		}
	}
	return make([]T, 0, 1<<least)
}

func (p *slicePool[T]) put(s []T) {
	if cap(s) > 0 {
		p[bits.Len(uint(cap(s)))-1].Put(&s)
	}
}
