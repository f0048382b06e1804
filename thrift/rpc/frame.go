// SPDX-License-Identifier: Apache-2.0

// This file reads frames from a stream. Memory grows with the bytes received, not with the announced length.

package rpc

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/gust-stream/gust/internal/netio/intake"
)

const (
	// prefixLen is the length prefix of a frame, big-endian.
	prefixLen = 4
	// headLen is the buffer size of an idle connection. Most requests fit, among them the heartbeats of a supervisor with a few
	// workers, so they need one read and no pooled buffer.
	headLen = 768
)

// FrameSizeError says that a frame is larger than its reader or writer allows,
// or that a peer announced one of no length or a negative one.
type FrameSizeError struct {
	// Size is the announced length in bytes; it may be negative.
	Size int64
	// Limit is the largest allowed length in bytes.
	Limit int
}

// Error describes the size and the limit.
func (e *FrameSizeError) Error() string {
	if e.Size <= 0 {
		return fmt.Sprintf("frame of %d bytes", e.Size)
	}
	return fmt.Sprintf("frame of %d bytes is above the limit of %d", e.Size, e.Limit)
}

// frame is one received frame without its prefix. Its bytes are valid until
// it is released or the next frame is read.
type frame struct {
	data []byte

	reader *frameReader
	buf    *buffer
	claim  *intake.Claim // nil while it has only the smallest buffer
}

// release gives the frame's memory back.
func (f *frame) release() {
	if f.buf != nil {
		f.reader.pool.put(f.buf)
		f.buf = nil
	}
	f.claim.Release()
	f.claim = nil
	f.data = nil
}

// discard releases a frame that was not completed, and leaves its buffer to the garbage collector. A pool would keep the buffers of such
// peers, which may fill the whole budget, for two more collections, and the heap would meanwhile be allowed to grow to twice their size.
// It returns the reason, which is err unless the budget has closed the connection.
func (f *frame) discard(err error) error {
	if f.claim.Release() {
		err = intake.ErrStalled
	}
	*f = frame{}
	return err
}

// frameReader cuts a stream into frames. It is used by one goroutine.
type frameReader struct {
	r      io.Reader
	limit  int
	pool   *bufferPool
	budget *intake.Budget // if nil, only the limit per frame applies
	abort  func()         // makes r fail, when the budget takes a frame's memory back
	// unframed makes read return messages that come without frames.
	unframed bool

	head       [headLen]byte
	start, end int // unread part of head
}

// wait blocks until a byte of the next frame has arrived. It returns io.EOF if the stream ends first.
func (f *frameReader) wait() error {
	if f.start < f.end {
		return nil
	}
	f.start, f.end = 0, 0
	for f.end == 0 {
		n, err := f.r.Read(f.head[:])
		f.end = n
		if n == 0 && err != nil {
			return err
		}
	}
	return nil
}

// read returns the next frame. The context and the time bound the wait for a
// share of the budget; reading ends through the stream's own deadline.
func (f *frameReader) read(ctx context.Context, until time.Time) (frame, error) {
	if err := f.wait(); err != nil {
		return frame{}, err
	}
	if f.unframed {
		return f.readMessage(ctx, until)
	}
	if f.start > 0 {
		f.end = copy(f.head[:], f.head[f.start:f.end])
		f.start = 0
	}
	if err := f.fill(prefixLen); err != nil {
		return frame{}, fmt.Errorf("read frame length: %w", err)
	}
	size := int32(binary.BigEndian.Uint32(f.head[:]))
	// The start of a SASL exchange reads as this size, followed by the length of a name. No message begins with such a byte.
	if size == int32(saslStart)<<24 && f.fill(saslHeaderLen) == nil && f.head[prefixLen] > 0 && f.head[prefixLen] <= maxMechanismName {
		return frame{}, errUnaskedSASL
	}
	if size <= 0 || int64(size) > int64(f.limit) {
		return frame{}, &FrameSizeError{Size: int64(size), Limit: f.limit}
	}
	n := int(size)
	if prefixLen+n <= headLen {
		if err := f.fill(prefixLen + n); err != nil {
			return frame{}, fmt.Errorf("read frame of %d bytes: %w", n, err)
		}
		f.start = prefixLen + n
		return frame{data: f.head[prefixLen:f.start], reader: f}, nil
	}
	return f.readLarge(ctx, until, n)
}

// fill reads until head holds n bytes.
func (f *frameReader) fill(n int) error {
	if f.end >= n {
		return nil
	}
	got, err := io.ReadAtLeast(f.r, f.head[f.end:], n-f.end)
	f.end += got
	return noEOF(err)
}

// readLarge reads a frame that does not fit into head. The buffer grows only
// when what it has is full, so an announced length costs nothing.
func (f *frameReader) readLarge(ctx context.Context, until time.Time, size int) (frame, error) {
	fr := frame{reader: f, buf: f.pool.get(0)}
	have := copy(fr.buf.b, f.head[prefixLen:f.end])
	f.start, f.end = 0, 0
	for {
		upTo := min(size, len(fr.buf.b))
		n, err := io.ReadFull(f.r, fr.buf.b[have:upTo])
		have += n
		if err != nil {
			return frame{}, fmt.Errorf("read frame of %d bytes after %d: %w", size, have, fr.discard(noEOF(err)))
		}
		if have == size {
			fr.claim.Arrived()
			fr.data = fr.buf.b[:size]
			return fr, nil
		}
		if err := f.grow(ctx, until, &fr, have); err != nil {
			return frame{}, fmt.Errorf("read frame of %d bytes after %d: %w", size, have, fr.discard(err))
		}
	}
}

// grow moves the first have bytes of a frame into the next size of buffer.
func (f *frameReader) grow(ctx context.Context, until time.Time, fr *frame, have int) error {
	next := fr.buf.step + 1
	more := int64(f.pool.sizes[next] - f.pool.sizes[fr.buf.step])
	if f.budget != nil {
		if err := f.take(ctx, until, fr, more); err != nil {
			return fmt.Errorf("wait for %d bytes of buffer: %w", more, err)
		}
	}
	bigger := f.pool.get(next)
	copy(bigger.b, fr.buf.b[:have])
	f.pool.put(fr.buf)
	fr.buf = bigger
	return nil
}

// take waits for n bytes of the budget.
func (f *frameReader) take(ctx context.Context, until time.Time, fr *frame, n int64) error {
	if fr.claim == nil {
		fr.claim = f.budget.Claim(f.abort)
	}
	if fr.claim.TryTake(n) {
		return nil
	}
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	return fr.claim.Take(ctx, n)
}

// noEOF turns io.EOF into io.ErrUnexpectedEOF, because a stream may end only between frames.
func noEOF(err error) error {
	if err == io.EOF { //nolint:errorlint // io readers hand out the bare value
		return io.ErrUnexpectedEOF
	}
	return err
}
