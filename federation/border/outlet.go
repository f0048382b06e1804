// SPDX-License-Identifier: Apache-2.0

// This file is the sending end of a way: into the buffer, acked when durable, sent until released.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/brisk"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi"
)

const (
	// slack is what workers may still send after they were told to stop. Beyond it, or with mostAnchors waiting for their ack, batches are dropped.
	slack       = 128 << 20
	mostAnchors = 4 << 20
	// diskRest is how long workers are held back after the disk has refused a batch.
	diskRest = 5 * time.Second
	// headStart is how long a lone tuple is on its way before its fsync takes a core. Those that come meanwhile share that fsync.
	headStart = 250 * time.Microsecond
)

// Hello opens a stream of batches. Its answer is the position from which to send.
type Hello struct {
	way
	Topology string `json:"topology"`
	// Placement is the version by which the sender has sorted its tuples.
	Placement   string `json:"placement"`
	Incarnation uint64 `json:"incarnation"`
	// Base is the position before which the sender has nothing any more.
	Base uint64 `json:"base"`
}

// outlet takes the tuples of one way.
type outlet struct {
	*Border
	way            way
	buffer         *buffer
	toSync, toSend signal
	syncSoon       *brisk.Alarm           // raises toSync
	sender         atomic.Pointer[sender] // nil without a stream
	unacked        atomic.Int64           // anchors

	mu      sync.Mutex // guards all below
	anchors []anchor   // of batches that are in the buffer, not yet acked
	flow    span.Flow
	shed    shedding
	refused time.Time // when a batch was last dropped
}

// take empties a heap into the buffer. It never waits for room, since answers of ackers come over the same connections, and they make room in the
// other direction. A batch that is dropped is not acked, so its spouts send it again.
func (o *outlet) take(h *heap) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var err error
	if o.way.Shed > 0 {
		err = o.thin(h, time.Now())
	}
	if h.tuples > 0 && o.flow.Waiting > o.cfg.Buffer+slack || len(o.anchors) > mostAnchors {
		err = errors.New("more came than the buffer takes")
	} else if err == nil && h.tuples > 0 {
		err = o.buffer.add(h.batch)
	}
	if err != nil {
		if time.Since(o.refused) > diskRest {
			o.log.Error("tuples for another site are dropped", zap.String("site", o.way.site), zap.Error(err))
		}
		o.refused = time.Now()
		o.flow.Dropped += int64(h.tuples)
	} else {
		o.flow.Sent, o.flow.SentBytes = o.flow.Sent+int64(h.tuples), o.flow.SentBytes+int64(len(h.batch))
		o.anchors = append(o.anchors, h.anchors...)
		o.unacked.Add(int64(len(h.anchors)))
		if o.sender.Load().sendNow() {
			o.syncSoon.Set(headStart)
		} else {
			o.toSync.raise()
			o.toSend.raise()
		}
	}
	h.reset()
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
	blocked := o.flow.Waiting > mark && o.way.Shed == 0 || len(o.anchors) > mostAnchors/4 || time.Since(o.refused) < diskRest
	if blocked != o.flow.Blocked {
		o.flow.Blocked = blocked
		o.pressure.set(o.way, blocked)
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
		if err := o.buffer.sync(ctx); errors.Is(err, stateapi.ErrNoRoom) { // for the late batch: take drops the next ones, and each tick tries again
			continue
		} else if err != nil {
			return fmt.Errorf("upstream buffer for site %s: %w", o.way.site, err)
		}
		before := len(durable)
		durable = o.ack(durable)
		o.unacked.Add(int64(len(durable) - before))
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
	conn, from, err := o.openStream(ctx, Hello{way: o.way, Topology: o.cfg.Span.ID, Placement: o.version, Incarnation: o.buffer.incarnation, Base: base})
	if err != nil {
		return err
	}
	if _, end := o.buffer.extent(); from > end {
		return fmt.Errorf("it asks for position %d of a buffer from %d to %d", from, base, end)
	}
	o.explain("")
	s := &sender{buffer: o.buffer, conn: conn, from: from}
	o.sender.Store(s)
	defer o.sender.Store(nil)
	group.Go(func() error { return s.send(ctx, o.toSend) })
	group.Go(func() error {
		var raw [8]byte
		for {
			if _, err := io.ReadFull(conn, raw[:]); err != nil {
				return fmt.Errorf("stream ended: %w", err)
			}
			released := binary.BigEndian.Uint64(raw[:])
			if err := o.buffer.release(released); err != nil {
				return err
			}
			s.credit.Store(released + window)
			o.toSend.raise()
		}
	})
	return group.Wait()
}

// openStream opens one to the end of a way, in whichever site that is.
func (b *Border) openStream(ctx context.Context, hello Hello) (net.Conn, uint64, error) {
	if hello.site == b.cfg.Site {
		return b.openHere(ctx, hello.site, hello)
	}
	return b.cfg.Open(ctx, hello.site, hello)
}

// openHere is Config.Open to this Border, for tuples whose task has come to this site while they waited.
func (b *Border) openHere(ctx context.Context, from string, hello Hello) (net.Conn, uint64, error) {
	near, far := net.Pipe()
	begun, ended := make(chan uint64), make(chan error, 1)
	b.parts.Go(func() {
		ended <- b.Receive(ctx, from, hello, far, func(at uint64) error { begun <- at; return nil })
		_ = far.Close() // a pipe always does
	})
	select {
	case at := <-begun:
		return near, at, nil
	case err := <-ended:
		return nil, 0, err
	}
}
