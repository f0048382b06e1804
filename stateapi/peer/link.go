// SPDX-License-Identifier: Apache-2.0

// This file has an outgoing connection to a peer. Requests are sent as they arise, and answers are matched to them by their ID.

package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/netio/framing"
)

const dialTimeout = 5 * time.Second

// errUnreachable means that a peer cannot be reached at the moment.
var errUnreachable = errors.New("the peer cannot be reached")

// errRefused means that a peer has answered with an error. The connection is still usable.
var errRefused = errors.New("the peer refused the request")

// link is one connection to a peer. The first request dials it. Once it is broken, it stays broken.
type link struct {
	key     []byte
	tls     *TLS
	addr    func(context.Context) (string, error)
	hello   head
	buffers *sync.Pool  // a pool of *[maxChunk]byte, into which received images are read; may be nil
	contact *contactLog // the peer's measurements, in which the bytes being sent are counted; may be nil

	writing sync.Mutex // held while a frame is written, and while the connection is made

	mu      sync.Mutex // guards the fields below
	conn    net.Conn
	out     *bufio.Writer
	last    uint64 // the ID of the newest request
	waiting map[uint64]*exchange
	closed  bool // the link has been closed, and is not dialed again
}

// exchange is one request and the frames that answer it.
type exchange struct {
	link   *link
	id     uint64
	frames chan frame    // delivers the frames of the answer; closed when the connection is gone
	done   chan struct{} // closed when the caller wants no more frames
}

type frame struct {
	head head
	body []byte
}

// begin sends a request's first frame.
func (l *link) begin(ctx context.Context, h head, body ...[]byte) (*exchange, error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.connect(ctx); err != nil {
		return nil, err
	}
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil, errUnreachable
	}
	l.last++
	x := &exchange{link: l, id: l.last, frames: make(chan frame, 1), done: make(chan struct{})}
	l.waiting[x.id] = x
	l.mu.Unlock()
	h.ID = x.id
	if err := l.write(h, body...); err != nil {
		x.end()
		return nil, err
	}
	return x, nil
}

// more sends another frame of a request.
func (x *exchange) more(h head, body ...[]byte) error {
	x.link.writing.Lock()
	defer x.link.writing.Unlock()
	h.ID = x.id
	return x.link.write(h, body...)
}

// next waits for the next frame of the answer.
func (x *exchange) next(ctx context.Context) (head, []byte, error) {
	select {
	case f, ok := <-x.frames:
		if !ok {
			return head{}, nil, fmt.Errorf("the connection broke: %w", errUnreachable)
		}
		if f.head.Error != "" {
			return head{}, nil, fmt.Errorf("%w: %s", errRefused, f.head.Error)
		}
		return f.head, f.body, nil
	case <-ctx.Done():
		return head{}, nil, ctx.Err()
	}
}

// nextChunk waits for the next frame of a transfer, for at most chunkTimeout.
func (x *exchange) nextChunk(ctx context.Context) (head, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()
	return x.next(ctx)
}

// used gives the buffer of a received chunk back to the pool. The caller must not use body afterwards.
func (x *exchange) used(body []byte) {
	if x.link.buffers != nil && cap(body) == maxChunk {
		x.link.buffers.Put((*[maxChunk]byte)(body[:maxChunk]))
	}
}

// end finishes the exchange. Any further frames of its answer are dropped.
func (x *exchange) end() {
	x.link.mu.Lock()
	defer x.link.mu.Unlock()
	if x.link.waiting[x.id] == x {
		delete(x.link.waiting, x.id)
	}
	close(x.done)
}

// call sends a request of one frame, waits for its answer of one frame, and returns the answer's head.
func (l *link) call(ctx context.Context, h head, body ...[]byte) (head, error) {
	answer, _, err := l.exchange(ctx, h, body...)
	return answer, err
}

// exchange sends a request of one frame, and returns the head and the body of its answer.
func (l *link) exchange(ctx context.Context, h head, body ...[]byte) (head, []byte, error) {
	x, err := l.begin(ctx, h, body...)
	if err != nil {
		return head{}, nil, err
	}
	defer x.end()
	return x.next(ctx)
}

// connect dials the peer if there is no connection yet. The caller holds writing.
func (l *link) connect(ctx context.Context) error {
	l.mu.Lock()
	connected := l.conn != nil
	closed := l.closed
	l.mu.Unlock()
	if connected || closed {
		return nil // Nothing is dialed. If the link is broken or closed, the caller's next write reports that.
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	addr, err := l.addr(ctx)
	if err != nil {
		return err
	}
	raw, err := (&net.Dialer{KeepAlive: 5 * time.Second}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	deadline, _ := ctx.Deadline()
	_ = raw.SetDeadline(deadline) // This fails only on a closed connection, which the handshake (Greet) then reports.
	c, err := l.tls.Greet(raw, l.key, true)
	if err := errors.Join(err, raw.SetDeadline(time.Time{})); err != nil {
		return errors.Join(err, raw.Close())
	}
	out := bufio.NewWriterSize(c, 64<<10)
	if err := errors.Join(WriteFrame(out, l.hello), out.Flush()); err != nil {
		return errors.Join(fmt.Errorf("%w: %w", errUnreachable, err), c.Close())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return errors.Join(errUnreachable, c.Close())
	}
	l.conn, l.out, l.waiting = c, out, map[uint64]*exchange{}
	go l.read(c) // The reading goroutine ends when the connection breaks or link.close is called.
	return nil
}

// write sends a frame. The caller holds writing.
func (l *link) write(h head, body ...[]byte) error {
	l.mu.Lock()
	c, out, closed := l.conn, l.out, l.closed
	l.mu.Unlock()
	if c == nil || closed {
		return errUnreachable
	}
	defer l.contact.countPending(body)()
	err := c.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err == nil {
		err = WriteFrame(out, h, body...)
	}
	if err == nil {
		err = out.Flush()
	}
	if err != nil {
		_ = c.Close()
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	return nil
}

// read dispatches answers until the connection ends.
func (l *link) read(c net.Conn) {
	in := bufio.NewReader(c) // The read buffer is small, so that most of a large frame bypasses it and is not copied twice.
	for {
		h, body, err := l.readFrame(in)
		if err != nil {
			break
		}
		l.mu.Lock()
		x := l.waiting[h.ID]
		if h.Last {
			delete(l.waiting, h.ID)
		}
		l.mu.Unlock()
		if x == nil {
			continue
		}
		select {
		case x.frames <- frame{h, body}:
		case <-x.done:
		}
		if len(body) > 0 && h.isChunk() {
			// Yielding lets the receiving goroutine check and copy the chunk while it is still in this core's cache.
			runtime.Gosched()
		}
	}
	_ = c.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	for id, x := range l.waiting {
		delete(l.waiting, id)
		close(x.frames)
	}
}

// readFrame reads a frame. It reads chunks into pooled buffers of one size, because clearing and mapping a new buffer costs more than
// filling it.
func (l *link) readFrame(in io.Reader) (h head, body []byte, err error) {
	h, size, err := readHead[head](in)
	if err != nil {
		return h, nil, err
	}
	if l.buffers == nil || size == 0 || size > maxChunk || !h.isChunk() {
		body, err = framing.ReadExactly(in, size, nil)
		return h, body, err
	}
	buffer, ok := l.buffers.Get().(*[maxChunk]byte)
	if !ok {
		buffer = new([maxChunk]byte)
	}
	_, err = io.ReadFull(in, buffer[:size])
	return h, buffer[:size], err
}

// close ends the connection, which fails the requests in progress.
func (l *link) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	if l.conn != nil {
		_ = l.conn.Close()
	}
}
