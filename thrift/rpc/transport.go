// SPDX-License-Identifier: Apache-2.0

// This file implements the in-memory transport that holds one received and one outgoing message.

package rpc

import (
	"context"
	"io"

	"github.com/apache/thrift/lib/go/thrift"
)

// memory is a thrift.TTransport over one received frame and one frame to be
// sent. Room for the prefix of the latter comes first.
type memory struct {
	in  []byte
	off int

	out   []byte
	limit int // of out, prefix not counted
	// over is set by a write that would have gone past the limit, with the
	// least size that the frame would have had.
	over int

	// lent belongs at the offset lentAt of out, and is not copied there. Only a client sets borrows.
	borrows bool
	lent    []byte
	lentAt  int
}

// reset makes the transport ready for the next message. The memory for
// writing is kept.
func (m *memory) reset(in []byte) {
	m.in, m.off = in, 0
	m.clear()
}

// clear drops what was written.
func (m *memory) clear() {
	m.out = append(m.out[:0], 0, 0, 0, 0)
	m.over, m.lent = 0, nil
}

// written returns what was written, prefix not counted.
func (m *memory) written() []byte { return m.out[prefixLen:] }

func (m *memory) Read(p []byte) (int, error) {
	if m.off == len(m.in) && len(p) > 0 {
		return 0, io.EOF
	}
	n := copy(p, m.in[m.off:])
	m.off += n
	return n, nil
}

// Next returns the next n bytes of the received frame without copying them. They are valid as long as the frame is.
func (m *memory) Next(n int) ([]byte, error) {
	if n > len(m.in)-m.off {
		return nil, io.ErrUnexpectedEOF
	}
	m.off += n
	return m.in[m.off-n : m.off : m.off], nil
}

// Lend is like Write for bytes that do not change until the call has returned. A client sends one such piece without copying it.
func (m *memory) Lend(p []byte) error {
	if !m.borrows || len(m.lent) > 0 {
		_, err := m.Write(p)
		return err
	}
	if err := m.room(len(p)); err != nil {
		return err
	}
	m.lent, m.lentAt = p, len(m.out)
	return nil
}

func (m *memory) ReadByte() (byte, error) {
	if m.off == len(m.in) {
		return 0, io.EOF
	}
	m.off++
	return m.in[m.off-1], nil
}

func (m *memory) Write(p []byte) (int, error) {
	if err := m.room(len(p)); err != nil {
		return 0, err
	}
	m.out = append(m.out, p...)
	return len(p), nil
}

func (m *memory) WriteByte(b byte) error {
	if err := m.room(1); err != nil {
		return err
	}
	m.out = append(m.out, b)
	return nil
}

func (m *memory) WriteString(s string) (int, error) {
	if err := m.room(len(s)); err != nil {
		return 0, err
	}
	m.out = append(m.out, s...)
	return len(s), nil
}

// room returns an error if n more bytes would exceed the frame limit, so that encoding stops and takes no more
// memory.
func (m *memory) room(n int) error {
	if size := len(m.out) + len(m.lent) - prefixLen + n; size > m.limit {
		m.over = size
		return &FrameSizeError{Size: int64(size), Limit: m.limit}
	}
	return nil
}

func (m *memory) RemainingBytes() uint64      { return uint64(len(m.in) - m.off) }
func (m *memory) Flush(context.Context) error { return nil }
func (m *memory) Open() error                 { return nil }
func (m *memory) Close() error                { return nil }
func (m *memory) IsOpen() bool                { return true }

// message is a reusable binary protocol over a memory transport.
type message struct {
	mem  memory
	prot *thrift.TBinaryProtocol
}

// maxKeptOut is how large a write buffer may be to be kept for the next
// message: a little above a blob chunk and a summary of some hundred topologies.
const maxKeptOut = 256 << 10

// newMessage makes a message whose strings, containers and frame are bounded by limit.
func newMessage(limit int) *message {
	m := &message{mem: memory{limit: limit}}
	m.prot = thrift.NewTBinaryProtocolConf(&m.mem, protocolConfig(limit))
	return m
}

// forget drops the input and any oversized output buffer before the message is reused.
func (m *message) forget() {
	if cap(m.mem.out) > maxKeptOut {
		m.mem.out = nil
	}
	m.mem.in, m.mem.lent = nil, nil
}

// protocolConfig says how Storm's servers and clients speak: they write
// versioned messages and accept unversioned ones.
func protocolConfig(limit int) *thrift.TConfiguration {
	return &thrift.TConfiguration{
		MaxMessageSize:     int32(limit),
		MaxFrameSize:       int32(limit),
		TBinaryStrictRead:  new(false),
		TBinaryStrictWrite: new(true),
	}
}
