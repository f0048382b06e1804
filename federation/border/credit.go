// SPDX-License-Identifier: Apache-2.0

// This file lets a channel go on while its bolt holds more tuples than the receiver has memory for. It performs no I/O.
//
// A batch is on the sender's disk until it is released. A receiver that is short of credit therefore evicts the bodies of the oldest
// batches that it has delivered, and grants the sender as much further credit. If a tuple of an evicted batch has to be delivered again,
// the receiver fetches the batch from the sender. A sender of gust 0.5.0 or earlier cannot send a batch again, so its batches are never
// evicted.

package border

import (
	"encoding/binary"
	"slices"
	"sort"
)

// These are the messages from a channel's receiver to its sender. Each is a big-endian u64 whose top two bits say what the position in the
// other bits means. A sender that has not set Hello.Refetches gets only releases. The answer to a fetchMessage is a batch that has the
// message in place of its end position, and is empty if the sender has shed or lost it.
//
// Only a sender that has set Hello.Stamps gets a deliveredMessage, which then comes first and says that the receiver understands stamps.
// The sender then sends its clock as an empty batch that has a clockMessage with the stamp in place of its end position. requeue.go defines
// one more message, the request to requeue tuples.
const (
	releaseMessage   = iota << 62 // all batches before the position are processed, so the sender may free them
	creditMessage                 // batches that begin before the position may be sent
	fetchMessage                  // the batch that begins at the position is to be sent again
	deliveredMessage              // all tuples before the position have been delivered once

	clockMessage = deliveredMessage
	positionMask = 1<<62 - 1
)

const (
	// maxDelivered bounds the bytes of a receiver's batches that stay in memory although all their tuples have been delivered. Older
	// delivered batches are evicted.
	maxDelivered = window / 2
	// maxRefetched bounds the bytes of a receiver's evicted batches that are being fetched or are in memory again. The last batch may
	// extend beyond it.
	maxRefetched = window / 4
	// maxRecords bounds the bytes with which a receiver tracks its unreleased batches, including the evicted ones. The sender gets no extra
	// credit beyond it. Tracking takes batchRecord bytes for a batch, and tupleRecord bytes for each tuple.
	maxRecords  = 256 << 20
	batchRecord = 160
	tupleRecord = 24
)

// residence says whether the encoded tuples of a received batch are in memory, or have been evicted and must be fetched from the sender.
type residence uint8

const (
	received  residence = iota // the batch is in memory, and counts against the credit
	evicted                    // the batch's tuples were freed, so that only the sender has them
	wanted                     // the evicted batch is needed for a delivery, but has not been requested yet
	requested                  // the evicted batch has been requested from the sender, but has not arrived yet
	refetched                  // the batch is in memory again after an eviction
)

func (b *batch) hasBody() bool { return b.residence == received || b.residence == refetched }

// recordBytes returns the memory that tracking a batch and its tuples takes, which an eviction does not free.
func (b *batch) recordBytes() int { return batchRecord + tupleRecord*len(b.tuples) }

// dropBody frees the body of a batch, or cancels its fetch.
func (b *batch) dropBody() {
	in := b.from
	switch b.residence {
	case received:
		in.bytes -= b.size
	case requested, refetched:
		in.refetched -= b.size
	case evicted, wanted:
	}
	b.body = nil
	b.residence = evicted
}

// evict frees the bodies of delivered batches, the oldest first, if the channel would otherwise run out of credit.
func (in *receiver) evict() {
	if !in.refetches {
		return
	}
	if in.bytes <= maxDelivered && in.refetched == 0 {
		return
	}
	kept := 0
	for _, b := range slices.Backward(in.batches) {
		if b.undelivered > 0 || b.residence == evicted {
			continue
		}
		if b.residence == received && kept+b.size <= maxDelivered {
			kept += b.size
			continue
		}
		b.dropBody()
		in.evictedTo = max(in.evictedTo, b.end)
		in.toReport.raise()
	}
}

// appendMessages appends the receiver's current messages for the sender: the delivered and released positions, the requests to fetch
// batches and requeue tuples, and further credit. It leaves out the messages that the sender does not understand.
func (in *receiver) appendMessages(out []byte) []byte {
	if in.takesStamps {
		out = binary.BigEndian.AppendUint64(out, deliveredMessage|in.delivered)
	}
	out = binary.BigEndian.AppendUint64(out, releaseMessage|in.released)
	if !in.refetches {
		return out
	}
	out = in.requeues.appendRequest(in.appendFetches(out))
	hasRoom := in.records < maxRecords && in.bytes < window
	// Grant extra credit only while no evicted batch waits to be requested again, because an evicted batch is older than any new batch and
	// should arrive first.
	if in.evictedTo > in.released && hasRoom && !in.wants {
		out = binary.BigEndian.AppendUint64(out, creditMessage|(in.received+uint64(window-in.bytes)))
	}
	return out
}

// appendFetches appends a request to the sender for each evicted batch that is needed again, until maxRefetched bytes are requested or in
// memory. It begins with the batch for which a lane waits.
func (in *receiver) appendFetches(out []byte) []byte {
	if !in.wants {
		return out
	}
	first := 0
	if in.demanded != nil {
		first = in.indexOf(in.demanded.start)
	}
	for i := range in.batches {
		b := in.batches[(first+i)%len(in.batches)]
		if b.residence != wanted {
			continue
		}
		if in.refetched >= maxRefetched && b != in.demanded {
			return out
		}
		b.residence = requested
		in.refetched += b.size
		out = binary.BigEndian.AppendUint64(out, fetchMessage|b.start)
	}
	in.wants = false
	return out
}

// demand makes an evicted batch the next to be fetched, because a lane waits for it. If other refetched batches fill the memory, they are
// evicted again to make room, because their tuples may be queued behind this batch and so could never leave. A receiver serves one demand
// at a time, or two lanes could keep taking the memory from each other.
func (b *batch) demand() {
	in := b.from
	b.want()
	isServingAnother := in.demanded != nil && in.demanded.residence != evicted
	if b.residence != wanted || isServingAnother {
		return
	}
	in.demanded = b
	if in.refetched >= maxRefetched {
		in.fetchAgain(refetched)
	}
	in.toReport.raise()
}

// want has a batch fetched from the sender if it is evicted, because one of its tuples must be delivered again.
func (b *batch) want() {
	if b.residence == evicted {
		b.residence = wanted
		b.from.wants = true
		b.from.toReport.raise()
	}
}

// fetchAgain evicts the batches whose residence is r, and has them requested from the sender anew. With refetched, that frees memory. With
// requested, it repeats the requests that were lost with a broken stream.
func (in *receiver) fetchAgain(r residence) {
	for _, b := range in.batches {
		if b.residence == r {
			b.dropBody()
			b.want()
		}
	}
}

// indexOf returns the index of the first batch that begins at or after a position.
func (in *receiver) indexOf(start uint64) int {
	return sort.Search(len(in.batches), func(i int) bool { return in.batches[i].start >= start })
}

// requestedBatch returns the evicted batch that begins at a position if the receiver awaits it from the sender, and otherwise nil.
func (in *receiver) requestedBatch(start uint64) *batch {
	i := in.indexOf(start)
	if i == len(in.batches) {
		return nil
	}
	if b := in.batches[i]; b.start == start && b.residence == requested {
		return b
	}
	return nil
}
