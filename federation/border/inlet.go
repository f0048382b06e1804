// SPDX-License-Identifier: Apache-2.0

// This file is the receiving end of a way: it takes batches, and tells what has been processed.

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

// inlet is what has come on one way. It outlives streams, so that nothing comes twice after a cut. Border.mu guards it.
type inlet struct {
	way
	incarnation uint64
	// received and released are positions in the other site's buffer; batches are what lies between, and bytes their size.
	received, released         uint64
	batches                    []*batch
	bytes                      int
	tuples, repeats, abandoned int64

	stream net.Conn // the one that counts
	toTell signal   // of that stream
}

// advance releases the batches at the front that are done.
func (in *inlet) advance() {
	for len(in.batches) > 0 && in.batches[0].open == 0 {
		in.released, in.bytes = in.batches[0].end, in.bytes-in.batches[0].cost()
		in.batches[0], in.batches = nil, in.batches[1:]
		in.toTell.raise()
	}
}

// Receive takes batches from a site until the stream, ctx or the Border ends. It calls begin with the position from which it wants them, unless the
// site has no part in the topology or another placement. A later stream of the same way takes the place of this one.
func (b *Border) Receive(ctx context.Context, site string, hello Hello, conn net.Conn, begin func(from uint64) error) error {
	if hello.site = site; !b.knows(hello.way) {
		return fmt.Errorf("site %s has no such part in topology %s", site, b.cfg.Span.ID)
	}
	if hello.Placement != b.version {
		return fmt.Errorf("site %s follows placement %s, not %.30s", b.cfg.Site, b.version, hello.Placement)
	}
	b.mu.Lock()
	in, toTell := b.inlets[hello.way], newSignal()
	if in == nil {
		in = &inlet{way: hello.way}
		b.inlets[hello.way] = in
	}
	if in.incarnation != hello.Incarnation {
		b.trees.drop(in) // all of it comes again
		in.incarnation, in.received, in.released = hello.Incarnation, hello.Base, hello.Base
	}
	in.toTell.raise()
	in.stream, in.toTell = conn, toTell
	from := in.received
	b.mu.Unlock()
	if err := begin(from); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	group.Go(func() error { return b.takeBatches(in, conn) })
	group.Go(func() error { return b.tellReleases(ctx, in, conn, toTell) })
	if err := group.Wait(); !errors.Is(err, errOver) {
		return err
	}
	return nil
}

// errOver ends a stream whose place was taken, or whose Border has ended.
var errOver = errors.New("the stream counts no more")

func (b *Border) tellReleases(ctx context.Context, in *inlet, conn net.Conn, toTell signal) error {
	for raw := make([]byte, 8); ; {
		b.mu.Lock()
		released, current := in.released, in.stream == conn
		b.mu.Unlock()
		if !current {
			return errOver
		}
		if err := write(conn, binary.BigEndian.AppendUint64(raw[:0], released)); err != nil {
			return err
		}
		select {
		case <-toTell:
		case <-b.ended:
			return errOver
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (b *Border) takeBatches(in *inlet, conn net.Conn) error {
	input := frame.NewInput(conn, b.budgets[in.site], stall)
	defer input.Close()
	var tuples []held
	take := func(whole []byte) (err error) {
		if tuples, err = b.tasks.index(tuples[:0], whole[batchHead:], in.way, b.cfg.Site); err != nil {
			return err
		}
		return b.admit(conn, &batch{from: in, end: binary.BigEndian.Uint64(whole), body: slices.Clone(whole[batchHead:]), tuples: slices.Clone(tuples)})
	}
	alone := func(piece []byte) bool { // an error comes again below
		return len(piece) >= batchHead && int64(binary.BigEndian.Uint32(piece[8:])) == int64(len(piece)-batchHead) && take(piece) == nil
	}
	for stream, _ := conn.(mux.Stream); ; {
		if stream != nil && len(input.Buffered()) == 0 {
			stream.Await(alone)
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

// index checks a batch and appends its tuples.
func (t *tasks) index(tuples []held, body []byte, from way, to string) (_ []held, err error) {
	var c crossing
	for rest := body; len(rest) > 0; {
		if len(tuples) == batchTuples {
			return nil, fmt.Errorf("%w: more than %d tuples in a batch", frame.ErrMalformed, batchTuples)
		}
		at := len(body) - len(rest)
		if rest, err = c.fromBatch(rest); err != nil {
			return nil, err
		}
		if w, err := t.wayOf(&c, from.site); err != nil {
			return nil, err
		} else if w != (way{site: to, Bolt: from.Bolt, Shed: from.Shed}) {
			return nil, fmt.Errorf("%w: task %d is not at the end of this way to site %s", frame.ErrMalformed, c.task, to)
		}
		if !t.speaksFor(from.site, c.source) && from.site != to { // a site believes its own buffers
			return nil, fmt.Errorf("%w: task %d has never run in site %s", frame.ErrMalformed, c.source, from.site)
		}
		tuples = append(tuples, held{at: uint32(at), task: uint16(c.task)})
	}
	return tuples, nil
}

func (b *Border) admit(conn net.Conn, next *batch) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	in := next.from
	switch {
	case in.stream != conn:
		return errOver
	case next.end <= in.received: // a replay
		return nil
	case in.bytes > window:
		return fmt.Errorf("it sends beyond its credit of %d bytes", window)
	}
	in.received, in.bytes, in.tuples = next.end, in.bytes+next.cost(), in.tuples+int64(len(next.tuples))
	in.batches = append(in.batches, next)
	b.trees.add(next)
	b.deliver()
	return nil
}
