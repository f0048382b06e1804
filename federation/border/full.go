// SPDX-License-Identifier: Apache-2.0

// This file keeps a border working when the disk has no space for a new buffer. That is typical after a slide away from an
// unreachable site whose backlog has filled the disk.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/journal"
)

// maxDirect is the number of bytes of a stranded buffer that are in flight at once. The last batch may exceed this limit, but the total
// stays well within the channel's credit.
const maxDirect = window / 4

func noRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// unbuffered describes a channel whose buffer could not be created on a full disk, so that its tuples are dropped. Border.queuesMu guards
// it.
type unbuffered struct {
	err     error // why the buffer could not be created; nil once another attempt is allowed
	since   time.Time
	dropped int64
}

// noBuffer records that the disk is too full to create a channel's buffer, and applies back-pressure for the duration diskBackoff. The
// caller holds queuesMu.
func (b *Border) noBuffer(ch channel, err error) {
	h := b.unbuffered[ch]
	h.err, h.since = err, time.Now()
	b.unbuffered[ch] = h
	b.pressure.set(ch, true)
	b.warnLimited("dropping tuples for another site", zap.String("site", ch.site), zap.Error(err))
}

// drop counts a tuple that is dropped, without an ack, because its channel has no buffer. The worker's connection stays
// open, because it also carries the ackers' answers, which free space.
func (b *Border) drop(c *wireTuple) {
	ch, _ := b.tasks.channelOf(c, b.cfg.Site) // sorter.sort has already found the tuple's channel, so this cannot fail.
	b.queuesMu.Lock()
	defer b.queuesMu.Unlock()
	h := b.unbuffered[ch]
	h.dropped++
	b.unbuffered[ch] = h
}

// retryBuffers ends the back-pressure of the channels whose buffer could not be created, once the duration diskBackoff has passed. Their
// next tuple tries to create the buffer again.
func (b *Border) retryBuffers() {
	b.queuesMu.Lock()
	defer b.queuesMu.Unlock()
	for ch, h := range b.unbuffered {
		if h.err != nil && time.Since(h.since) > diskBackoff {
			b.unbuffered[ch] = unbuffered{dropped: h.dropped}
			b.pressure.set(ch, false)
		}
	}
}

// stranded is a buffer of an earlier placement or version that could not be re-routed because the disk was full.
type stranded struct {
	dir     string
	bytes   int64
	version *earlierVersion // the earlier version that wrote the buffer, or nil for the current version
}

// addFullDisk adds to a flow the effects of a full disk that no outbound queue counts: the channels without a buffer, and the stranded
// buffers. Stranded tuples have not been assigned to channels yet, so they count as waiting for this site.
func (b *Border) addFullDisk(f *multisite.Flow) {
	b.queuesMu.Lock()
	defer b.queuesMu.Unlock()
	for ch, h := range b.unbuffered {
		if ch.site != f.Site {
			continue
		}
		f.Dropped += h.dropped
		if h.err != nil {
			f.Blocked, f.Why = true, h.err.Error()
		}
	}
	for _, s := range b.stranded {
		if f.Site == b.cfg.Site {
			f.Waiting += max(s.bytes, 1)
			f.Why = "the disk was too full to re-route the tuples that were buffered before a slide or an update"
		}
	}
}

// drainStranded sends the tuples of the stranded buffers and deletes these buffers, one at a time. New tuples flow meanwhile, and may
// overtake the stranded ones.
func (b *Border) drainStranded(ctx context.Context) error {
	for {
		b.queuesMu.Lock()
		left := slices.Clone(b.stranded)
		b.queuesMu.Unlock()
		if len(left) == 0 {
			return nil
		}
		_, err := b.drain(ctx, left[0].dir, maxDirect, left[0].version.translating(b.sendBatchesDirect))
		if noRoom(err) && clock.Wait(ctx, diskBackoff) == nil { // Storing leftovers needs disk space, so retry while the other buffers free some.
			continue
		}
		if err != nil {
			return err
		}
		b.queuesMu.Lock()
		b.stranded = b.stranded[1:]
		b.queuesMu.Unlock()
	}
}

// sendBatchesDirect sends the batches of a stranded buffer from memory, without using disk space. It returns only when their bolts have
// processed them, so the stranded buffer keeps them until then.
func (b *Border) sendBatchesDirect(ctx context.Context, batches []journal.Record) (done int, _ error) {
	wires := map[channel][]byte{}
	for _, batch := range batches {
		parts := map[channel][]byte{}
		for _, rest := cutStamp(batch.Body); len(rest) > 0; {
			var c wireTuple
			var err error
			if rest, err = c.fromBatch(rest); err != nil {
				return 0, err
			}
			ch, err := b.tasks.channelOf(&c, b.cfg.Site)
			if err != nil {
				return 0, err
			}
			parts[ch] = c.appendToBatch(parts[ch])
		}
		for ch, body := range parts { // These batches are in no buffer, so each one's position is its end offset in the stream.
			wires[ch] = appendBatch(wires[ch], uint64(len(wires[ch])+batchHead+len(body)), body)
		}
	}
	for ch, wire := range wires {
		ch.Stranded = true
		hello := Hello{channel: ch, Topology: b.cfg.Span.ID, Placement: b.version, Incarnation: rand.Uint64() | 1}
		for b.sendDirect(ctx, hello, wire) != nil {
			if err := clock.Wait(ctx, retryPause); err != nil {
				return 0, err
			}
		}
	}
	b.queuesMu.Lock()
	defer b.queuesMu.Unlock()
	b.stranded[0].bytes -= int64(batches[len(batches)-1].End - batches[0].Position)
	return len(batches), nil
}

// sendDirect sends wire, a stranded buffer's encoded batches for one channel, from the position that the receiver asks for. It waits until
// the receiver has released all of them.
func (b *Border) sendDirect(ctx context.Context, hello Hello, wire []byte) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, from, err := b.openStream(ctx, hello)
	if err != nil {
		return err
	}
	var writer errgroup.Group
	writer.Go(func() error {
		_, err := conn.Write(wire[min(from, uint64(len(wire))):])
		return err
	})
	for raw := make([]byte, 8); err == nil && binary.BigEndian.Uint64(raw) < uint64(len(wire)); {
		_, err = io.ReadFull(conn, raw)
	}
	cancel()
	_ = writer.Wait() // A failed write also fails the reads of the stream, whose error is returned.
	return err
}
