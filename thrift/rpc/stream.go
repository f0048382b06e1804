// SPDX-License-Identifier: Apache-2.0

// This file reads messages without frames, which Storm sends over TLS. Such a message ends with its last field, so
// the reader walks through the fields and keeps their bytes.

package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
)

// maxDepth bounds the nesting of values, as Thrift's own readers do.
const maxDepth = thrift.DEFAULT_RECURSION_DEPTH

// errMalformed is wrapped by the error for bytes that are not a Thrift message.
var errMalformed = errors.New("not a Thrift message")

// walker receives one message. Its memory grows with the bytes received, like that of a frame.
type walker struct {
	ctx   context.Context //nolint:containedctx // of this message alone
	until time.Time
	in    *frameReader
	fr    frame
	have  int
}

// readMessage returns the next message, in place of read.
func (f *frameReader) readMessage(ctx context.Context, until time.Time) (frame, error) {
	w := walker{ctx: ctx, until: until, in: f, fr: frame{reader: f, buf: f.pool.get(0)}}
	if err := w.message(); err != nil {
		return frame{}, fmt.Errorf("read message after %d bytes: %w", w.have, w.fr.discard(err))
	}
	w.fr.claim.Arrived()
	w.fr.data = w.fr.buf.b[:w.have]
	return w.fr, nil
}

// message walks through a header, with a version or without, and the struct of arguments or results that follows.
func (w *walker) message() error {
	size, err := w.size()
	if err != nil {
		return err
	}
	rest := 4 // the sequence number
	if size < 0 {
		if version := uint32(size) & thrift.VERSION_MASK; version != thrift.VERSION_1 {
			return fmt.Errorf("%w: version %#x", errMalformed, version)
		}
		if size, err = w.size(); err != nil {
			return err
		}
	} else {
		rest++ // the kind, which the version holds otherwise
	}
	if size < 0 || size > maxName {
		return fmt.Errorf("%w: method name of %d bytes", errMalformed, size)
	}
	if _, err := w.take(size + rest); err != nil {
		return err
	}
	return w.fields(0)
}

// fields walks to the end of a struct.
func (w *walker) fields(depth int) error {
	for {
		head, err := w.take(1)
		if err != nil {
			return err
		}
		kind := thrift.TType(head[0])
		if kind == thrift.STOP {
			return nil
		}
		if _, err := w.take(2); err != nil { // the field's id
			return err
		}
		if err := w.value(kind, depth+1); err != nil {
			return err
		}
	}
}

// width is the number of bytes of a value of that kind, 0 if it varies.
func width(kind thrift.TType) int {
	switch kind {
	case thrift.BOOL, thrift.BYTE:
		return 1
	case thrift.I16:
		return 2
	case thrift.I32:
		return 4
	case thrift.I64, thrift.DOUBLE:
		return 8
	}
	return 0
}

func (w *walker) value(kind thrift.TType, depth int) error {
	if n := width(kind); n > 0 {
		_, err := w.take(n)
		return err
	}
	if depth > maxDepth {
		return fmt.Errorf("%w: values lie more than %d deep", errMalformed, maxDepth)
	}
	switch kind {
	case thrift.STRING:
		size, err := w.size()
		if err == nil {
			_, err = w.take(size)
		}
		return err
	case thrift.STRUCT:
		return w.fields(depth)
	case thrift.MAP:
		kinds, err := w.take(2)
		if err != nil {
			return err
		}
		return w.values(depth, thrift.TType(kinds[0]), thrift.TType(kinds[1]))
	case thrift.SET, thrift.LIST:
		kinds, err := w.take(1)
		if err != nil {
			return err
		}
		return w.values(depth, thrift.TType(kinds[0]))
	}
	return fmt.Errorf("%w: value of kind %d", errMalformed, kind)
}

// values walks through the elements of a container, each of which has one value of each kind. Every value has at
// least one byte, so an inflated count cannot loop for longer than the input lasts.
func (w *walker) values(depth int, kinds ...thrift.TType) error {
	count, err := w.size()
	if err != nil {
		return err
	}
	if count < 0 {
		return fmt.Errorf("%w: container of %d values", errMalformed, count)
	}
	if len(kinds) == 1 && width(kinds[0]) > 0 {
		if count > w.in.limit {
			return &FrameSizeError{Size: int64(count), Limit: w.in.limit}
		}
		_, err := w.take(count * width(kinds[0]))
		return err
	}
	for range count {
		for _, kind := range kinds {
			if err := w.value(kind, depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

// size takes a length or a count.
func (w *walker) size() (int, error) {
	b, err := w.take(4)
	if err != nil {
		return 0, err
	}
	return int(int32(binary.BigEndian.Uint32(b))), nil
}

// take receives the next n bytes and returns them; they are valid until the
// next call.
func (w *walker) take(n int) ([]byte, error) {
	if n < 0 {
		return nil, &FrameSizeError{Size: int64(n), Limit: w.in.limit}
	}
	if n > w.in.limit-w.have {
		return nil, &FrameSizeError{Size: int64(w.have) + int64(n), Limit: w.in.limit}
	}
	start := w.have
	for w.have < start+n {
		if w.have == len(w.fr.buf.b) {
			if err := w.in.grow(w.ctx, w.until, &w.fr, w.have); err != nil {
				return nil, err
			}
		}
		got, err := w.in.readSome(w.fr.buf.b[w.have:min(start+n, len(w.fr.buf.b))])
		w.have += got
		if err != nil && w.have < start+n {
			return nil, noEOF(err)
		}
	}
	return w.fr.buf.b[start:w.have], nil
}

// readSome reads the available bytes. It buffers through head if p is short.
func (f *frameReader) readSome(p []byte) (int, error) {
	if f.start == f.end {
		if len(p) >= headLen {
			return f.r.Read(p)
		}
		if err := f.wait(); err != nil {
			return 0, err
		}
	}
	n := copy(p, f.head[f.start:f.end])
	f.start += n
	return n, nil
}
