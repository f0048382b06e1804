// SPDX-License-Identifier: Apache-2.0

package kafkaclient

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// batchAt returns a batch for one offset. Without a value it is empty, as the cleaner leaves it.
func batchAt(offset int64, value string) []byte {
	b := kmsg.RecordBatch{FirstOffset: offset, Magic: 2, ProducerID: -1}
	if value != "" {
		r := kmsg.Record{Value: []byte(value)}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		b.Records = r.AppendTo(nil)
		b.NumRecords = 1
	}
	raw := b.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-12))
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}

func TestOnlyEmptyBatchesAreAGap(t *testing.T) {
	for name, c := range map[string]struct {
		batches      []byte
		stable, want int64
		err          error
	}{
		"compacted":           {batchAt(9, ""), 10, 10, nil},
		"with a record":       {slices.Concat(batchAt(7, "a"), batchAt(9, "")), 10, 5, nil},
		"an open transaction": {nil, 5, 5, nil},
		"no answer":           {nil, 10, 5, errVoid},
	} {
		got, err := gapEnd(&kmsg.FetchResponseTopicPartition{RecordBatches: c.batches, HighWatermark: 10, LastStableOffset: c.stable}, 5)
		if got != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: got %d and %v", name, got, err)
		}
	}
}
