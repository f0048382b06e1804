// SPDX-License-Identifier: Apache-2.0

// This file reads and writes frames.

package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

// Type identifies the kind of a frame. An answer has the type of its request plus Answer, or the type Error.
type Type byte

// The requests.
const (
	Hello Type = 1 + iota
	Open
	Prepare
	Commit
	Write
	Rollback
	Get
	Iterate
	Drop
	GetMany
)

// Emptying says that the client is about to delete stored content which it cannot restore. Servers up to gust 0.6.0 refuse it.
const Emptying Type = 13

// Abandoning says that the client goes on without storing anything more. Servers up to gust 0.7.0 refuse it.
const Abandoning Type = 14

// The answers.
const (
	Answer Type = 128
	Error  Type = 255
	// Progress may precede an answer any number of times, if the hello had the flag WantsProgress.
	Progress Type = 254
)

// WantsProgress is a flag in the optional last byte of a hello. Servers up to gust 0.3.0 ignore that byte.
const WantsProgress = 1

// ReadsWhileLoading is another flag of a hello. It says that the client accepts an empty arena path, and then reads through the socket.
// The server closes the connection once there is a table to map.
const ReadsWhileLoading = 2

const (
	// Magic opens a client's hello.
	Magic uint32 = 0x54535547
	// Version of the protocol.
	Version uint16 = 1
	// MaxFrame is the largest length that a frame may announce.
	MaxFrame = 256 << 20
	// Overhead is the size of the type and the request number, which a frame's length includes.
	Overhead = 5

	lengthSize = 4
	// firstRead is the most memory that is allocated for a frame on its announced length alone. Beyond that,
	// the buffer grows with the bytes that have actually arrived.
	firstRead = 64 << 10
	// keepBuffer is the largest buffer that is kept between two frames.
	keepBuffer = 64 << 10
	// readAhead is the size of the buffer that lets a small frame arrive in one read. It is small because the
	// server has one for each idle client.
	readAhead = 512
)

// ErrMalformed is a frame or body that does not follow the protocol.
var ErrMalformed = errors.New("malformed message")

// Frame is one message. Body is valid until the Reader's next call of Next or Wait.
type Frame struct {
	Type    Type
	Request uint32
	Body    []byte
}

// Reader reads frames.
type Reader struct {
	// Admit, if set, is called before a frame's body is read, and may reject its length.
	Admit func(length int) error

	in   *bufio.Reader
	body []byte
	own  bool // body belongs to a caller of Keep
}

// NewReader returns a Reader that reads from in.
func NewReader(in io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(in, readAhead)} }

// Wait blocks until the first byte of a frame has arrived.
func (r *Reader) Wait() error {
	r.shrink()
	_, err := r.in.Peek(1)
	return err
}

// Next reads a frame. It returns io.EOF if the input ends between two frames, and io.ErrUnexpectedEOF if it
// ends inside one.
func (r *Reader) Next() (Frame, error) {
	r.shrink()
	var head [lengthSize + Overhead]byte
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return Frame{}, err
	}
	n := binary.LittleEndian.Uint32(head[:])
	if n < Overhead || n > MaxFrame {
		return Frame{}, fmt.Errorf("frame of %d bytes: %w", n, ErrMalformed)
	}
	f := Frame{Type: Type(head[lengthSize]), Request: binary.LittleEndian.Uint32(head[lengthSize+1:])}
	length := int(n) - Overhead
	if r.Admit != nil {
		if err := r.Admit(length); err != nil {
			return f, err
		}
	}
	err := r.read(length)
	f.Body = r.body
	return f, err
}

// read fills body with length bytes.
func (r *Reader) read(length int) error {
	body := r.body[:0]
	for len(body) < length {
		// Derive the buffer sizes from the final length, in factors of four, so that the discarded buffers
		// total a third of it.
		step := length
		for step > max(4*len(body), firstRead) {
			step = (step + 3) / 4
		}
		if step > cap(body) {
			body = append(make([]byte, 0, step), body...)
		}
		from := len(body)
		body = body[:step]
		if _, err := io.ReadFull(r.in, body[from:]); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return err
		}
	}
	r.body = body
	return nil
}

// Keep returns a part of the last frame's body as a slice that the caller may keep. It copies a small part, and
// gives up the Reader's buffer for a large one.
func (r *Reader) Keep(part []byte) []byte {
	if len(part) < cap(r.body)/4*3 {
		return slices.Clone(part)
	}
	r.own = true
	return part
}

func (r *Reader) shrink() {
	if r.own || cap(r.body) > keepBuffer {
		r.body, r.own = nil, false
	}
}

// Builder writes frames into one buffer, a frame at a time.
type Builder struct {
	out []byte
}

// Begin starts a new frame and discards the previous one.
func (b *Builder) Begin(t Type, request uint32) {
	if cap(b.out) > keepBuffer {
		b.out = nil
	}
	b.out = append(b.out[:0], 0, 0, 0, 0, byte(t))
	b.U32(request)
}

// Frame ends the frame and returns it, valid until the next Begin.
func (b *Builder) Frame() ([]byte, error) {
	n := len(b.out) - lengthSize
	if n > MaxFrame {
		b.out = nil
		return nil, fmt.Errorf("message of %d bytes, at most %d: %w", n, MaxFrame, stateapi.ErrTooLarge)
	}
	binary.LittleEndian.PutUint32(b.out, uint32(n))
	return b.out, nil
}

// U8 appends one byte.
func (b *Builder) U8(n uint8) { b.out = append(b.out, n) }

// U16 appends two bytes.
func (b *Builder) U16(n uint16) { b.out = binary.LittleEndian.AppendUint16(b.out, n) }

// U32 appends four bytes.
func (b *Builder) U32(n uint32) { b.out = binary.LittleEndian.AppendUint32(b.out, n) }

// U64 appends eight bytes.
func (b *Builder) U64(n uint64) { b.out = binary.LittleEndian.AppendUint64(b.out, n) }

// Bytes appends a byte string.
func (b *Builder) Bytes(s []byte) {
	b.out = append(binary.AppendUvarint(b.out, uint64(len(s))), s...)
}

// String appends a string.
func (b *Builder) String(s string) {
	b.out = append(binary.AppendUvarint(b.out, uint64(len(s))), s...)
}

// Bool appends a byte, 0 or 1.
func (b *Builder) Bool(v bool) {
	if v {
		b.U8(1)
	} else {
		b.U8(0)
	}
}

// Len is the length of the frame so far.
func (b *Builder) Len() int { return len(b.out) }
