// SPDX-License-Identifier: Apache-2.0

package client

// This file implements one connection to the server, and decides which of its errors are temporary.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

const (
	frameHead = 9 // length, type, request number
	// keepBuffer is the largest buffer that a connection keeps for reuse.
	keepBuffer = 1 << 20
)

// errProtocol reports an answer that violates the protocol.
var errProtocol = errors.New("the state server's answer is malformed")

// conn is a connection to the server. It must be discarded after an error for which isUnavailable is true.
type conn struct {
	net     net.Conn
	request uint32
	out, in []byte
	tail    net.Buffers // the end of the request, which follows out and is not copied
	// noticed handles a wire.Progress frame, and returns the new deadline.
	noticed func(steps uint64, progress string) time.Time
}

// pair is an entry of an iteration.
type pair struct{ Key, Value []byte }

func dial(ctx context.Context, socket string, deadline time.Time, noticed func(uint64, string) time.Time) (*conn, error) {
	d := net.Dialer{Deadline: deadline}
	n, err := d.DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}
	c := &conn{net: n, noticed: noticed}
	defer c.interruptOn(ctx)()
	if err := c.hello(deadline); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (c *conn) hello(deadline time.Time) error {
	if err := c.limit(deadline); err != nil {
		return err
	}
	c.begin(wire.Hello)
	c.u32(wire.Magic)
	c.out = binary.LittleEndian.AppendUint16(c.out, wire.Version)
	c.out = append(c.out, wire.WantsProgress|wire.ReadsWhileLoading)
	answer, err := c.roundTrip()
	if err != nil {
		return err
	}
	if v := answer.U16(); answer.Err() == nil && v != wire.Version {
		return fmt.Errorf("the state server speaks version %d, this client %d: %w", v, wire.Version, errProtocol)
	}
	return decodeError(answer)
}

func (c *conn) limit(deadline time.Time) error { return c.net.SetDeadline(deadline) }

func (c *conn) close() error {
	if err := c.net.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// begin starts building a request, which roundTrip sends.
func (c *conn) begin(kind wire.Type) {
	c.request++
	c.out, c.tail = append(c.out[:0], 0, 0, 0, 0, byte(kind)), nil
	c.u32(c.request)
}

func (c *conn) u32(n uint32)   { c.out = binary.LittleEndian.AppendUint32(c.out, n) }
func (c *conn) u64(n uint64)   { c.out = binary.LittleEndian.AppendUint64(c.out, n) }
func (c *conn) bytes(b []byte) { c.out = append(binary.AppendUvarint(c.out, uint64(len(b))), b...) }
func (c *conn) text(s string)  { c.out = append(binary.AppendUvarint(c.out, uint64(len(s))), s...) }

// roundTrip sends the request and reads its answer, which is valid until the next request.
func (c *conn) roundTrip() (*wire.Fields, error) {
	defer c.shrink()
	kind := wire.Type(c.out[4])
	if err := c.send(); err != nil {
		return nil, err
	}
	for {
		got, answer, err := c.receive()
		if err != nil {
			return nil, err
		}
		switch got {
		case wire.Answer + kind:
			return answer, nil
		case wire.Progress:
			steps := answer.U64()
			progress := answer.String()
			if err := decodeError(answer); err != nil {
				return nil, err
			}
			if err := c.limit(c.noticed(steps, progress)); err != nil {
				return nil, err
			}
		case wire.Error:
			code := answer.U16()
			message := answer.String()
			if err := decodeError(answer); err != nil {
				return nil, err
			}
			return nil, serverError(code, message)
		default:
			return nil, fmt.Errorf("%w: type %d to request type %d", errProtocol, got, kind)
		}
	}
}

// receive reads a frame about the request in progress.
func (c *conn) receive() (wire.Type, *wire.Fields, error) {
	var head [frameHead]byte
	if _, err := io.ReadFull(c.net, head[:]); err != nil {
		return 0, nil, err
	}
	n := binary.LittleEndian.Uint32(head[:])
	if n < frameHead-4 || n > wire.MaxFrame {
		return 0, nil, fmt.Errorf("%w: %d bytes long", errProtocol, n)
	}
	c.in = slices.Grow(c.in[:0], int(n)-(frameHead-4))[:int(n)-(frameHead-4)]
	if _, err := io.ReadFull(c.net, c.in); err != nil {
		return 0, nil, err
	}
	if request := binary.LittleEndian.Uint32(head[5:]); request != c.request {
		return 0, nil, fmt.Errorf("%w: for request %d, not %d", errProtocol, request, c.request)
	}
	return wire.Type(head[4]), wire.NewFields(c.in), nil
}

// send completes the request's header and writes the request.
func (c *conn) send() error {
	length := len(c.out)
	for _, piece := range c.tail {
		length += len(piece)
	}
	if length-4 > wire.MaxFrame {
		return fmt.Errorf("request of %d bytes: %w", length, stateapi.ErrTooLarge)
	}
	binary.LittleEndian.PutUint32(c.out, uint32(length-4))
	if len(c.tail) == 0 {
		_, err := c.net.Write(c.out)
		return err
	}
	pieces := append(net.Buffers{c.out}, c.tail...)
	_, err := pieces.WriteTo(c.net)
	return err
}

// interruptOn closes the connection if ctx ends before stop is called.
func (c *conn) interruptOn(ctx context.Context) (stop func() bool) {
	if ctx.Done() == nil {
		return func() bool { return false }
	}
	return context.AfterFunc(ctx, func() { _ = c.net.Close() }) // the request in progress reports it
}

// shrink releases the buffers of an unusually large message. An answer that was returned stays valid.
func (c *conn) shrink() {
	c.tail = nil
	if cap(c.out) > keepBuffer {
		c.out = nil
	}
	if cap(c.in) > keepBuffer {
		c.in = nil
	}
}

// serverError converts an error answer into an error that wraps the sentinel for its code.
func serverError(code uint16, message string) error {
	kinds := map[uint16]error{
		1: stateapi.ErrFenced, 2: stateapi.ErrUnknownPrepare, 3: stateapi.ErrEncoder, 4: stateapi.ErrTasks, 5: stateapi.ErrNoRoom,
		6: stateapi.ErrNotReady, 7: stateapi.ErrDenied, 8: stateapi.ErrTooLarge, 9: errProtocol, 10: errProtocol, 12: stateapi.ErrLost,
	}
	if err := kinds[code]; err != nil {
		return fmt.Errorf("%w: %s", err, message)
	}
	return errors.New(message)
}

// isUnavailable reports whether an error means that the server is temporarily unavailable, as during its
// restart, so that the request should be retried.
func isUnavailable(err error) bool {
	if errors.Is(err, fs.ErrPermission) {
		return false
	}
	var network net.Error
	return errors.Is(err, stateapi.ErrNotReady) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, fs.ErrNotExist) || errors.Is(err, os.ErrDeadlineExceeded) ||
		errors.As(err, &network)
}

func (c *conn) open(d *stateapi.Definition, resume uint64, clock *stateClock) (wire.Opened, error) {
	c.begin(wire.Open)
	c.text(d.Topology)
	c.text(d.Owner)
	c.text(d.Component)
	c.u32(uint32(d.Task))
	c.u32(uint32(d.Tasks))
	c.u32(uint32(d.Shards))
	c.text(d.Encoder)
	c.u64(resume)
	if clock != nil {
		c.out = append(c.out, clock.format)
		clock.appendReading(c)
	}
	a, err := c.roundTrip()
	if err != nil {
		return wire.Opened{}, err
	}
	o := wire.ReadOpened(a)
	o.Batch = slices.Clone(o.Batch) // the next answer reuses the buffer
	return o, decodeError(a)
}

// decodeError returns an errProtocol if an answer lacked a field that was read from it.
func decodeError(answer *wire.Fields) error {
	if answer.Err() != nil {
		return fmt.Errorf("%w: it ends too early", errProtocol)
	}
	return nil
}
