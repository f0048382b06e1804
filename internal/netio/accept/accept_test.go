// SPDX-License-Identifier: Apache-2.0

// This file tests the accept loop and the limit of unauthenticated connections.

package accept

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// listener accepts what is sent to it, and fails for nil.
type listener chan net.Conn

func (l listener) Addr() net.Addr { return &net.TCPAddr{} }

func (l listener) Close() error {
	close(l)
	return nil
}

func (l listener) Accept() (net.Conn, error) {
	conn, open := <-l
	switch {
	case !open:
		return nil, net.ErrClosed
	case conn == nil:
		return nil, syscall.EMFILE
	}
	return conn, nil
}

func TestLoopBacksOffUntilAConnectionArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, _ := net.Pipe()
		ln := make(listener, 5)
		for _, c := range []net.Conn{nil, nil, nil, conn, nil} {
			ln <- c
		}
		close(ln)
		var pauses []time.Duration
		began, handled := time.Now(), 0
		retry := Retry{First: 1, Max: 3, Report: func(_ error, pause time.Duration) { pauses = append(pauses, pause) }}
		err := Loop(t.Context(), ln, retry, func(net.Conn) { handled++ })
		if !errors.Is(err, net.ErrClosed) || handled != 1 || !slices.Equal(pauses, []time.Duration{1, 2, 3, 1}) || time.Since(began) != 7 {
			t.Errorf("error %v, %d handled, pauses %v, took %v", err, handled, pauses, time.Since(began))
		}
	})
}

func TestLoopClosesAConnectionThatArrivesAfterTheEnd(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	conn, client := net.Pipe()
	ln := make(listener, 1)
	ln <- conn
	if err := Loop(ctx, ln, Retry{}, func(net.Conn) { t.Fatal("the connection was handled") }); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("read: %v, want EOF", err)
	}
}

func TestServeClosesTheOldestUnauthenticatedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ln := make(listener)
		go Serve(t.Context(), ln, 1, func(conn net.Conn, known func()) {
			if _, err := conn.Read(make([]byte, 1)); err == nil {
				known()
				_, _ = io.Copy(io.Discard, conn)
			}
		})
		dial := func() net.Conn {
			conn, client := net.Pipe()
			ln <- conn
			synctest.Wait()
			return client
		}
		works := func(client net.Conn) bool {
			_, err := client.Write([]byte{0})
			synctest.Wait()
			return err == nil
		}
		member := dial()
		works(member)
		older, newer := dial(), dial()
		if got := []bool{works(member), works(older), works(newer)}; !slices.Equal(got, []bool{true, false, true}) {
			t.Errorf("the authenticated, the older and the newer connection work: %v", got)
		}
	})
}
