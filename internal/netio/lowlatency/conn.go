// SPDX-License-Identifier: Apache-2.0

// This file is the socket.

package lowlatency

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// most bounds one call, which nothing can preempt, not even the collector.
const most = 256 << 10

type conn struct {
	net.Conn
	raw syscall.RawConn
}

// Wrap gives c with that Read and Write, or c itself if it is no TCP socket. Deadlines, Close and errors stay those of package net.
func Wrap(c net.Conn) net.Conn {
	if tcp, ok := c.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			return &conn{c, raw}
		}
	}
	return c
}

func (c *conn) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	var errno syscall.Errno
	err = c.raw.Read(func(fd uintptr) bool {
		n, errno = read(fd, b)
		return errno != syscall.EAGAIN
	})
	if err = c.explain("read", err, errno); err == nil && n == 0 {
		return 0, io.EOF
	}
	return n, err
}

func (c *conn) Write(b []byte) (n int, err error) {
	var errno syscall.Errno
	err = c.raw.Write(func(fd uintptr) bool {
		for errno = 0; n < len(b) && errno == 0; {
			var more int
			more, errno = write(fd, b[n:])
			n += more
		}
		return errno != syscall.EAGAIN
	})
	return n, c.explain("write", err, errno)
}

// Trier is a connection that can be written without waiting, as those of Wrap.
type Trier interface {
	// TryWrite writes as much of b as is taken at once; an error is left to the next Write. The caller keeps other writes away meanwhile.
	TryWrite(b []byte) int
}

// TryWrite is that of c, and writes nothing if c is no Trier.
func TryWrite(c net.Conn, b []byte) int {
	if t, ok := c.(Trier); ok && len(b) > 0 {
		return t.TryWrite(b)
	}
	return 0
}

func (c *conn) TryWrite(b []byte) (n int) {
	_ = c.raw.Control(func(fd uintptr) { n, _ = write(fd, b) })
	return n
}

// explain makes the error that net.TCPConn would of the poller's or else the kernel's.
func (c *conn) explain(op string, err error, errno syscall.Errno) error {
	if err == nil && errno == 0 {
		return nil
	}
	if raw, ok := errors.AsType[*net.OpError](err); ok {
		err = raw.Err
	} else if err == nil {
		err = os.NewSyscallError(op, errno)
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}
