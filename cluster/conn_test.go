// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"testing/iotest"
	"time"

	"go.uber.org/zap"
)

// scriptedConn sends fixed bytes, one at a time, and keeps what is written to it.
type scriptedConn struct {
	net.Conn

	in  io.Reader
	out bytes.Buffer
}

func (c *scriptedConn) Read(p []byte) (int, error)  { return c.in.Read(p) }
func (c *scriptedConn) Write(p []byte) (int, error) { return c.out.Write(p) }
func (c *scriptedConn) RemoteAddr() net.Addr        { return &net.TCPAddr{} }

func frameOf(t *testing.T, fields ...any) []byte {
	t.Helper()
	var body []byte
	for _, field := range fields {
		var err error
		if body, err = binary.Append(body, binary.BigEndian, field); err != nil {
			t.Fatal(err)
		}
	}
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func TestTheZxidIsKeptFromTheLibraryAndGivenToTheNextServer(t *testing.T) {
	t.Parallel()
	answers := func(first, second, notification int64) []byte {
		return slices.Concat(frameOf(t, int32(1), first, int32(0), []byte("data")), frameOf(t, int32(2), second, int32(0)),
			frameOf(t, int32(-1), notification, int32(0), []byte("event")))
	}
	s := newSession(time.Minute, zap.NewNop())
	old := &scriptedConn{in: iotest.OneByteReader(bytes.NewReader(answers(7, 8, 9)))}
	seen, err := io.ReadAll(&serverConn{Conn: old, session: s, greeted: true})
	if want := answers(0, 0, 0); err != nil || !bytes.Equal(seen, want) {
		t.Errorf("the library reads %x, %v; want %x", seen, err, want)
	}

	for _, c := range []struct{ session, zxid int64 }{{5, 8}, {0, 0}, {6, 0}} {
		next := &scriptedConn{}
		if _, err := (&serverConn{Conn: next, session: s}).Write(frameOf(t, int32(0), int64(0), int32(1000), c.session)); err != nil {
			t.Fatal(err)
		}
		if want := frameOf(t, int32(0), c.zxid, int32(1000), c.session); !bytes.Equal(next.out.Bytes(), want) {
			t.Errorf("the connect request of session %d is %x, want %x", c.session, next.out.Bytes(), want)
		}
	}
}

func TestAnAnswerShorterThanItsHeaderIsAnError(t *testing.T) {
	t.Parallel()
	server := &scriptedConn{in: bytes.NewReader(bytes.Repeat(frameOf(t, int32(1)), 3))}
	seen, err := io.ReadAll(&serverConn{Conn: server, session: newSession(time.Minute, zap.NewNop()), greeted: true})
	if err == nil || len(seen) > 0 {
		t.Errorf("the library reads %x, %v", seen, err)
	}
}

func TestAFailedWriteIsReportedOnlyByTheNextRead(t *testing.T) {
	t.Parallel()
	near, far := net.Pipe()
	defer func() { _ = far.Close() }()
	c := &serverConn{Conn: near, session: newSession(time.Minute, zap.NewNop()), requested: true, greeted: true}
	if err := c.SetWriteDeadline(time.Now()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write([]byte("request")); err != nil {
		t.Fatalf("the write reports %v", err)
	}
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Error("the connection is still open")
	}
}
