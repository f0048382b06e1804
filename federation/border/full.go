// SPDX-License-Identifier: Apache-2.0

// This file keeps a border going on a disk that has no room for a new buffer, as after a slide away from a site for which too much has waited.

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

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi/journal"
)

// mostHanded is how many bytes of an old buffer are under way at once, a last batch aside: well within the credit.
const mostHanded = window / 4

func noRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// homeless is a way whose buffer could not be made. Border.opening guards it.
type homeless struct {
	err     error // nil once it may be tried again
	since   time.Time
	dropped int64
}

// noBuffer holds back a way's senders for diskRest. The caller holds opening.
func (b *Border) noBuffer(w way, err error) {
	h := b.homeless[w]
	h.err, h.since = err, time.Now()
	b.homeless[w] = h
	b.pressure.set(w, true)
	b.complain("tuples for another site are dropped", zap.String("site", w.site), zap.Error(err))
}

// drop counts a tuple whose way has no buffer. Its connection stays, since answers of ackers come over it, and they make room.
func (b *Border) drop(c *crossing) {
	w, _ := b.tasks.wayOf(c, b.cfg.Site) // it was sorted
	b.opening.Lock()
	defer b.opening.Unlock()
	h := b.homeless[w]
	h.dropped++
	b.homeless[w] = h
}

// retryBuffers lets senders try again.
func (b *Border) retryBuffers() {
	b.opening.Lock()
	defer b.opening.Unlock()
	for w, h := range b.homeless {
		if h.err != nil && time.Since(h.since) > diskRest {
			b.homeless[w] = homeless{dropped: h.dropped}
			b.pressure.set(w, false)
		}
	}
}

// stranded is a buffer of an earlier placement that could not be poured.
type stranded struct {
	dir   string
	bytes int64
}

// addFullDisk adds what no outlet knows of. Stranded tuples are not sorted yet, and count as waiting in this site.
func (b *Border) addFullDisk(f *span.Flow) {
	b.opening.Lock()
	defer b.opening.Unlock()
	for w, h := range b.homeless {
		if w.site != f.Site {
			continue
		}
		if f.Dropped += h.dropped; h.err != nil {
			f.Blocked, f.Why = true, h.err.Error()
		}
	}
	for _, s := range b.stranded {
		if f.Site == b.cfg.Site {
			f.Waiting, f.Why = f.Waiting+max(s.bytes, 1), "the disk had no room to pour the buffers from before a slide"
		}
	}
}

// handStranded empties them one after the other, beside all other traffic.
func (b *Border) handStranded(ctx context.Context) error {
	for {
		b.opening.Lock()
		left := slices.Clone(b.stranded)
		b.opening.Unlock()
		if len(left) == 0 {
			return nil
		}
		if _, err := b.empty(ctx, left[0].dir, mostHanded, b.handBatches); err != nil {
			return err
		}
		b.opening.Lock()
		b.stranded = b.stranded[1:]
		b.opening.Unlock()
	}
}

// handBatches sends tuples from memory, and returns when their bolts have processed them. It takes no disk.
func (b *Border) handBatches(ctx context.Context, batches []journal.Record) (done int, _ error) {
	wires := map[way][]byte{}
	for _, batch := range batches {
		parts := map[way][]byte{}
		for rest := batch.Body; len(rest) > 0; {
			var c crossing
			var err error
			if rest, err = c.fromBatch(rest); err != nil {
				return 0, err
			}
			w, err := b.tasks.wayOf(&c, b.cfg.Site)
			if err != nil {
				return 0, err
			}
			parts[w] = c.appendToBatch(parts[w])
		}
		for w, body := range parts { // a batch's position is its end on the wire
			wires[w] = appendBatch(wires[w], uint64(len(wires[w])+batchHead+len(body)), body)
		}
	}
	for w, wire := range wires {
		w.Stranded = true
		hello := Hello{way: w, Topology: b.cfg.Span.ID, Placement: b.version, Incarnation: rand.Uint64() | 1}
		for b.hand(ctx, hello, wire) != nil {
			if err := clock.Wait(ctx, retryPause); err != nil {
				return 0, err
			}
		}
	}
	b.opening.Lock()
	defer b.opening.Unlock()
	b.stranded[0].bytes -= int64(batches[len(batches)-1].End - batches[0].Position)
	return len(batches), nil
}

// hand sends what a site lacks of wire, and waits until it has released all.
func (b *Border) hand(ctx context.Context, hello Hello, wire []byte) error {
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
	_ = writer.Wait() // its reader has seen the same
	return err
}
