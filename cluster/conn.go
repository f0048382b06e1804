// SPDX-License-Identifier: Apache-2.0

// This file stands between the client library and a server, and keeps the id of the last transaction (the zxid) in the library's place.
//
// The library stores the zxid of each answer in one goroutine and reads it in another, without a lock, when it restores its watches on a
// new connection (go-zookeeper/zk#35). A zxid that is too new makes the server omit the changes of the time without a connection. So the
// library sees zxid 0 in every answer, which it never stores. It then restores its watches from the beginning, and they all fire.
// The connect request gets the real zxid, so that a server that lags behind this client still refuses it.

package cluster

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"time"
)

// These are offsets in frames, which begin with their length.
const (
	lengthSize = 4

	// A connect request has the protocol version, the last zxid, the timeout and the session id.
	connectZxidOffset    = 8
	connectSessionOffset = 20

	// An answer begins with the number of its request, a zxid and an error code.
	answerZxidOffset = 8
	answerHeaderSize = 20
)

// bufferedConn saves the system calls of reading each answer's header and body separately.
type bufferedConn struct {
	net.Conn

	buffered *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.buffered.Read(p) }

// serverConn is a connection to a server. Only one goroutine reads from it at a time, and only one writes.
type serverConn struct {
	net.Conn

	session *session
	limit   time.Duration // for the answer to the connect request, and the login
	login   login
	failed  func(error)

	requested bool // the connect request has been written

	greeted bool   // the answer to the connect request has been read
	pending []byte // what has been read from the server and not yet by the library
	body    int64  // how many bytes of the current frame follow pending
	header  [answerHeaderSize]byte
}

// Read passes on what the server sends, and notes that the server was heard.
func (c *serverConn) Read(p []byte) (n int, err error) {
	switch {
	case !c.greeted:
		c.pending, err = c.handshake()
		c.greeted = err == nil
	case len(c.pending) == 0 && c.body == 0:
		err = c.readHeader()
	}
	if err != nil {
		return 0, err
	}
	if len(c.pending) > 0 {
		n = copy(p, c.pending)
		c.pending = c.pending[n:]
		return n, nil
	}
	n, err = c.Conn.Read(p[:min(int64(len(p)), c.body)])
	c.body -= int64(n)
	if n > 0 {
		c.session.receive()
	}
	return n, err
}

// readHeader reads the beginning of the next frame, and moves its zxid to the session.
func (c *serverConn) readHeader() error {
	header := c.header[:]
	if _, err := io.ReadFull(c.Conn, header); err != nil {
		return err
	}
	length := int64(binary.BigEndian.Uint32(header))
	if length < answerHeaderSize-lengthSize {
		return fmt.Errorf("%s sent an answer of only %d bytes", c.RemoteAddr(), length)
	}
	c.session.receive()
	request := int32(binary.BigEndian.Uint32(header[lengthSize:]))
	zxid := binary.BigEndian.Uint64(header[answerZxidOffset:])
	if request >= 0 && int64(zxid) > 0 {
		c.session.zxid.Store(zxid)
	}
	binary.BigEndian.PutUint64(header[answerZxidOffset:], 0)
	c.pending, c.body = header, lengthSize+length-answerHeaderSize
	return nil
}

// Write sends one request. The first is the connect request.
//
// If a later write fails, it closes the connection and reports nothing. The library would answer that request once for the write and once
// for the lost connection. During Close it can add a third answer, which does not fit its channel and blocks it for ever.
func (c *serverConn) Write(p []byte) (int, error) {
	if c.requested {
		if _, err := c.Conn.Write(p); err != nil {
			_ = c.Close() // the library's next read fails
		}
		return len(p), nil
	}
	c.requested = true
	if binary.BigEndian.Uint64(p[connectSessionOffset:]) == 0 {
		c.session.zxid.Store(0) // a new session may begin on a ZooKeeper that was rebuilt
	}
	p = slices.Clone(p)
	binary.BigEndian.PutUint64(p[connectZxidOffset:], c.session.zxid.Load())
	return c.Conn.Write(p)
}
