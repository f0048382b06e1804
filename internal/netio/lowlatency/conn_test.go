// SPDX-License-Identifier: Apache-2.0

// This file holds a wrapped socket against a plain one.

package lowlatency

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

func pair(t *testing.T, wrap func(net.Conn) net.Conn) (near net.Conn, far *net.TCPConn) {
	t.Helper()
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	near, err = net.Dial("tcp", ln.Addr().String())
	far, err2 := ln.AcceptTCP()
	if err := errors.Join(err, err2, ln.Close()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(near.Close(), far.Close()) })
	return wrap(near), far
}

func TestErrorsAreThoseOfAPlainSocket(t *testing.T) {
	for want, cause := range map[error]func(near net.Conn, far *net.TCPConn) error{
		io.EOF:                 func(_ net.Conn, far *net.TCPConn) error { return far.Close() },
		syscall.ECONNRESET:     func(_ net.Conn, far *net.TCPConn) error { return errors.Join(far.SetLinger(0), far.Close()) },
		net.ErrClosed:          func(near net.Conn, _ *net.TCPConn) error { return near.Close() },
		os.ErrDeadlineExceeded: func(near net.Conn, _ *net.TCPConn) error { return near.SetDeadline(time.Now().Add(time.Millisecond)) },
	} {
		for name, wrap := range map[string]func(net.Conn) net.Conn{"plain": func(c net.Conn) net.Conn { return c }, "wrapped": Wrap} {
			near, far := pair(t, wrap)
			if err := cause(near, far); err != nil {
				t.Fatal(err)
			}
			if n, err := near.Read(make([]byte, 1)); n != 0 || !errors.Is(err, want) || os.IsTimeout(err) != os.IsTimeout(want) {
				t.Errorf("%s: read %d, %v; want %v", name, n, err, want)
			}
		}
	}
}

func TestTryWriteStopsWhereWriteWaits(t *testing.T) {
	near, far := pair(t, Wrap)
	sent, at := make([]byte, 32<<20), 0
	_, _ = rand.Read(sent)
	for n := 1; n > 0; at += n {
		n = TryWrite(near, sent[at:])
	}
	if at == 0 || at == len(sent) {
		t.Fatalf("%d bytes are taken that nobody reads", at)
	}
	written := make(chan error)
	go func() {
		_, err := near.Write(sent[at:])
		written <- errors.Join(err, near.Close())
	}()
	if got, err := io.ReadAll(Wrap(far)); errors.Join(err, <-written) != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes, %v", len(got), len(sent), err)
	}
}
