// SPDX-License-Identifier: Apache-2.0

// This file tests that interrupted writes leave the stream intact, and that a handshake is bounded.

package tlsconn_test

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

// sockets returns the ends of a TCP connection, and TLS settings for them.
func sockets(t *testing.T) (near, far net.Conn, client, server *tls.Config) {
	t.Helper()
	stores := pkitest.New(t).Must(t, "worker", pkitest.Valid)
	key, trust := keystore.File{Path: stores.Key, Password: pkitest.Password}, keystore.File{Path: stores.Trust, Password: pkitest.Password}
	client, err := keystore.Client(key, trust)
	server, err2 := keystore.Server(key, trust)
	ln, err3 := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testbed.Must(t, err, err2, err3)
	near, err = new(net.Dialer).DialContext(t.Context(), "tcp", ln.Addr().String())
	testbed.Must(t, err)
	far, err = ln.Accept()
	testbed.Must(t, err, ln.Close())
	t.Cleanup(func() { _, _ = near.Close(), far.Close() })
	return near, far, client, server
}

func TestInterruptedWritesLeaveTheStreamIntact(t *testing.T) {
	near, far, client, server := sockets(t)
	accepted := make(chan *tlsconn.Conn)
	go func() {
		conn, _ := tlsconn.Server(far, server) // a failure shows at the client
		accepted <- conn
	}()
	sender, err := tlsconn.Client(near, client)
	testbed.Must(t, err)
	receiver := <-accepted

	var want []byte
	piece := make([]byte, 50_001)
	for full := false; !full; { // nobody reads yet
		_, _ = rand.Read(piece)
		want = append(want, piece...)
		full = sender.TryWrite(piece) == 0
	}
	if sender.TryWrite(piece) != 0 {
		t.Fatal("a second try was accepted before the first was complete")
	}
	rest := slices.Concat(piece, make([]byte, 300_000))
	want = append(want, rest[len(piece):]...)
	testbed.Must(t, sender.SetWriteDeadline(time.Unix(1, 0)))
	n, err := sender.Write(rest)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a write after its deadline: %v", err)
	}

	received := make(chan []byte)
	go func() {
		got, err := io.ReadAll(receiver)
		if err != nil {
			t.Error(err)
		}
		received <- got
	}()
	testbed.Must(t, sender.SetWriteDeadline(time.Time{}))
	_, err = sender.Write(rest[n:])
	testbed.Must(t, err, sender.CloseWrite())
	if got := <-received; !bytes.Equal(got, want) {
		t.Errorf("received %d bytes that differ from the %d that were sent", len(got), len(want))
	}
}

func TestAHandshakeIsBounded(t *testing.T) {
	// The first record announces a ClientHello of the largest size, which then arrives byte by byte.
	endless := "\x16\x03\x01\x00\x04\x01\x00\xff\xff" + strings.Repeat("\x16\x03\x01\x00\x01\x00", 20_000)
	for input, want := range map[string]string{endless: "exceeds 65536 bytes", "GET / HTTP/1.1\r\n": tlsconn.ErrPlain.Error()} {
		near, far, _, server := sockets(t)
		go func() { _, _ = io.WriteString(near, input) }()
		if _, err := tlsconn.Server(far, server); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
