// SPDX-License-Identifier: Apache-2.0

// This file is the way to one other site: into the buffer, acked when durable, sent until released.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi/journal"
)

const (
	// slack is what workers may still send after they were told to stop. Beyond it, or with mostAnchors waiting for their ack, batches are dropped.
	slack       = 128 << 20
	mostAnchors = 4 << 20
	// diskRest is how long workers are held back after the disk has refused a batch.
	diskRest = 5 * time.Second
	// batchHead is in front of each batch between gateways: u64 its end in the buffer, u32 its length, big-endian.
	batchHead = 12
)

// Hello opens a stream of batches. Its answer is the position from which to send.
type Hello struct {
	Topology    string `json:"topology"`
	Incarnation uint64 `json:"incarnation"`
	// Base is the position before which the sender has nothing any more.
	Base uint64 `json:"base"`
}

// outlet takes the tuples for one other site.
type outlet struct {
	*Border
	to             string
	buffer         *buffer
	toSync, toSend signal

	mu      sync.Mutex // guards all below
	anchors []anchor   // of batches that are in the buffer, not yet acked
	flow    span.Flow
	refused time.Time     // when a batch was last dropped
	changed chan struct{} // closed, and replaced, when flow.Blocked changes
}

// take puts a batch into the buffer. It never waits for room, since answers of ackers come over the same connections, and they make room in the
// other direction. A batch that is dropped is not acked, so its spouts send it again.
func (o *outlet) take(batch []byte, tuples int, anchors []anchor) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var err error
	if o.flow.Waiting > o.cfg.Buffer+slack || len(o.anchors) > mostAnchors {
		err = errors.New("workers send on, though they were told to stop")
	} else {
		err = o.buffer.add(batch)
	}
	if err != nil {
		if time.Since(o.refused) > diskRest {
			o.log.Error("tuples for another site are dropped", zap.String("site", o.to), zap.Error(err))
		}
		o.refused = time.Now()
		o.flow.Dropped += int64(tuples)
	} else {
		o.flow.Sent += int64(tuples)
		o.anchors = append(o.anchors, anchors...)
		o.toSync.raise()
		o.toSend.raise()
	}
	o.weigh()
}

// weigh turns back-pressure on above the buffer's size, and off a quarter below. The caller holds mu.
func (o *outlet) weigh() {
	start, end := o.buffer.extent()
	o.flow.Waiting = int64(end - start)
	mark := o.cfg.Buffer
	if o.flow.Blocked {
		mark -= mark / 4
	}
	if blocked := o.flow.Waiting > mark || len(o.anchors) > mostAnchors/4 || time.Since(o.refused) < diskRest; blocked != o.flow.Blocked {
		o.flow.Blocked = blocked
		close(o.changed)
		o.changed = make(chan struct{})
	}
}

// settle makes batches durable and then acks them, until ctx ends or the disk fails.
func (o *outlet) settle(ctx context.Context) error {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	var durable []anchor
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-o.toSync:
		case <-ticker.C:
			if err := o.buffer.tidy(); err != nil {
				o.complain("upstream buffer is not tidied", zap.Error(err))
			}
		}
		o.mu.Lock()
		if len(durable) < mostAnchors/4 { // else an acker is away, and back-pressure follows
			durable, o.anchors = append(durable, o.anchors...), o.anchors[:0]
		}
		o.weigh()
		o.mu.Unlock()
		if err := o.buffer.sync(ctx); err != nil {
			return fmt.Errorf("upstream buffer for site %s: %w", o.to, err)
		}
		durable = o.ack(durable)
	}
}

// keepSending has a stream to the other site whenever something waits for it.
func (o *outlet) keepSending(ctx context.Context) {
	for again := true; again; again = clock.Wait(ctx, retryPause) == nil {
		start, end := o.buffer.extent()
		for ; start == end; start, end = o.buffer.extent() {
			if !o.toSend.wait(ctx) {
				return
			}
		}
		o.explain(o.stream(ctx, start).Error())
	}
}

func (o *outlet) explain(why string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.flow.Why = why
}

// stream sends batches and takes releases, and says why that ended.
func (o *outlet) stream(ctx context.Context, base uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	conn, from, err := o.cfg.Open(ctx, o.to, Hello{Topology: o.cfg.Span.ID, Incarnation: o.buffer.incarnation, Base: base})
	if err != nil {
		return err
	}
	if _, end := o.buffer.extent(); from < base || from > end {
		return fmt.Errorf("it asks for position %d of a buffer from %d to %d", from, base, end)
	}
	o.explain("")
	group.Go(func() error { return o.send(ctx, conn, from) })
	group.Go(func() error {
		var raw [8]byte
		for {
			if _, err := io.ReadFull(conn, raw[:]); err != nil {
				return fmt.Errorf("stream ended: %w", err)
			}
			if err := o.buffer.release(binary.BigEndian.Uint64(raw[:])); err != nil {
				return err
			}
			o.toSend.raise()
		}
	})
	return group.Wait()
}

func (o *outlet) send(ctx context.Context, conn net.Conn, from uint64) (err error) {
	var batches []journal.Record
	var out []byte
	for ctx.Err() == nil {
		released, end := o.buffer.extent()
		before := min(end, released+window, from+mostRead)
		if from >= before {
			o.toSend.wait(ctx)
			continue
		}
		if batches, err = o.buffer.read(batches[:0], from, before); err != nil {
			return err
		}
		if len(batches) == 0 {
			return fmt.Errorf("no batch begins at position %d", from)
		}
		for _, b := range batches {
			out = append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(out, b.End), uint32(len(b.Body))), b.Body...)
			from = b.End
		}
		if _, err := conn.Write(out); err != nil {
			return fmt.Errorf("stream ended: %w", err)
		}
		clear(batches)
		out = emptied(out)
	}
	return ctx.Err()
}
