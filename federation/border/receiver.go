// SPDX-License-Identifier: Apache-2.0

// This file implements the receiver, the receiving end of a channel. It checks and admits batches, and reports to the
// sender which of them have been processed.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/messaging/frame"
)

// receiver holds the batches that have arrived on one channel. It outlives the channel's streams, so that a reconnect does
// not deliver tuples twice. Border.mu guards it.
type receiver struct {
	channel
	incarnation uint64
	// received and released are positions in the sender's buffer. batches holds the batches between them, and bytes is
	// their total cost against the credit.
	received, released         uint64
	batches                    []*batch
	bytes                      int
	tuples, repeats, abandoned int64

	stream   net.Conn // the current stream; batches from any other are refused
	toReport signal   // wakes reportReleases for that stream
}

// advance releases the completed batches at the front. A release covers everything before its position, so a completed
// batch must wait for all earlier ones.
func (in *receiver) advance() {
	for len(in.batches) > 0 && in.batches[0].open == 0 {
		in.released = in.batches[0].end
		in.bytes -= in.batches[0].cost()
		in.batches[0] = nil
		in.batches = in.batches[1:]
		in.toReport.raise()
	}
}

// Receive reads batches from a site until the stream, ctx or the Border ends. It first calls begin with the position from
// which it wants batches. It returns an error instead if the topology has no such channel, or if the site uses another
// placement. A later stream for the same channel supersedes this one.
func (b *Border) Receive(ctx context.Context, site string, hello Hello, conn net.Conn, begin func(from uint64) error) error {
	hello.site = site
	if !b.knows(hello.channel) {
		return fmt.Errorf("site %s opened a channel that topology %s does not have", site, b.cfg.Span.ID)
	}
	if hello.Placement != b.version {
		return fmt.Errorf("site %s follows placement %s, not %.30s", b.cfg.Site, b.version, hello.Placement)
	}
	b.mu.Lock()
	in, toReport := b.receivers[hello.channel], newSignal()
	if in == nil {
		in = &receiver{channel: hello.channel}
		b.receivers[hello.channel] = in
	}
	if in.incarnation != hello.Incarnation {
		b.trees.drop(in) // The sender has reopened its buffer, and sends all unreleased batches again.
		in.incarnation, in.received, in.released = hello.Incarnation, hello.Base, hello.Base
	}
	in.toReport.raise()
	in.stream, in.toReport = conn, toReport
	from := in.received
	b.mu.Unlock()
	if err := begin(from); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	group.Go(func() error { return b.takeBatches(in, conn) })
	group.Go(func() error { return b.reportReleases(ctx, in, conn, toReport) })
	if err := group.Wait(); !errors.Is(err, errSuperseded) {
		return err
	}
	return nil
}

// errSuperseded ends a stream that was replaced by a later one, or whose Border has ended.
var errSuperseded = errors.New("the stream was superseded")

// reportReleases sends the released position at once and after each change. The first report gives the sender its credit.
func (b *Border) reportReleases(ctx context.Context, in *receiver, conn net.Conn, toReport signal) error {
	for raw := make([]byte, 8); ; {
		b.mu.Lock()
		released, current := in.released, in.stream == conn
		b.mu.Unlock()
		if !current {
			return errSuperseded
		}
		if err := write(conn, binary.BigEndian.AppendUint64(raw[:0], released)); err != nil {
			return err
		}
		select {
		case <-toReport:
		case <-b.ended:
			return errSuperseded
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// takeBatches reads and admits batches until the stream fails.
func (b *Border) takeBatches(in *receiver, conn net.Conn) error {
	input := frame.NewInput(conn, b.budgets[in.site], ioTimeout)
	defer input.Close()
	var tuples []held
	take := func(whole []byte) (err error) {
		if tuples, err = b.tasks.index(tuples[:0], whole[batchHead:], in.channel, b.cfg.Site); err != nil {
			return err
		}
		return b.admit(conn, &batch{
			from:   in,
			end:    binary.BigEndian.Uint64(whole),
			body:   slices.Clone(whole[batchHead:]),
			tuples: slices.Clone(tuples),
		})
	}
	// takeSingle is the fast path. It admits a frame that holds exactly one batch, on the multiplexer's goroutine. If that
	// fails, the loop below reads the same bytes and returns the error.
	takeSingle := func(piece []byte) bool {
		return len(piece) >= batchHead &&
			int64(binary.BigEndian.Uint32(piece[8:])) == int64(len(piece)-batchHead) &&
			take(piece) == nil
	}
	for stream, _ := conn.(mux.Stream); ; {
		if stream != nil && len(input.Buffered()) == 0 {
			stream.Await(takeSingle)
		}
		head, err := input.Peek(batchHead)
		if err != nil {
			return err
		}
		length := binary.BigEndian.Uint32(head[8:])
		if length > maxBatch {
			return fmt.Errorf("%w: batch of %d bytes", frame.ErrMalformed, length)
		}
		whole, err := input.Peek(batchHead + int(length))
		if err != nil {
			return err
		}
		if err := take(whole); err != nil {
			return err
		}
		input.Discard(len(whole))
	}
}

// index checks that every tuple of a batch belongs on the channel and may come from its site, and appends an entry for each
// to tuples.
func (t *tasks) index(tuples []held, body []byte, from channel, to string) (_ []held, err error) {
	var c wireTuple
	for rest := body; len(rest) > 0; {
		if len(tuples) == batchTuples {
			return nil, fmt.Errorf("%w: more than %d tuples in a batch", frame.ErrMalformed, batchTuples)
		}
		at := len(body) - len(rest)
		if rest, err = c.fromBatch(rest); err != nil {
			return nil, err
		}
		if ch, err := t.channelOf(&c, from.site); err != nil {
			return nil, err
		} else if ch != (channel{site: to, Bolt: from.Bolt, Shed: from.Shed}) {
			return nil, fmt.Errorf("%w: task %d is not the target of this channel to site %s", frame.ErrMalformed, c.task, to)
		}
		if !t.runsOrRanIn(from.site, c.source) && from.site != to { // A site trusts its own buffers.
			return nil, fmt.Errorf("%w: task %d has never run in site %s", frame.ErrMalformed, c.source, from.site)
		}
		tuples = append(tuples, held{at: uint32(at), task: uint16(c.task)})
	}
	return tuples, nil
}

// admit queues a batch for delivery. It ignores a batch that it already has, and refuses one beyond the credit.
func (b *Border) admit(conn net.Conn, next *batch) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	in := next.from
	switch {
	case in.stream != conn:
		return errSuperseded
	case next.end <= in.received: // a duplicate
		return nil
	case in.bytes > window:
		return fmt.Errorf("the sending site went beyond its credit of %d bytes", window)
	}
	in.received = next.end
	in.bytes += next.cost()
	in.tuples += int64(len(next.tuples))
	in.batches = append(in.batches, next)
	b.trees.add(next)
	b.deliver()
	return nil
}
