// SPDX-License-Identifier: Apache-2.0

package peer

// This file checks on a real socket that a transfer is paced only while look-ups arrive.

import (
	"errors"
	"io"
	"math"
	"net"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestATransferIsPacedWhileLookUpsArrive(t *testing.T) {
	t.Parallel()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	noError(t, err)
	receiver, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", listener.Addr().String())
	noError(t, err)
	conn, err := listener.Accept()
	noError(t, errors.Join(err, listener.Close()))
	var reading sync.WaitGroup
	reading.Go(func() { _, _ = io.Copy(io.Discard, receiver) })
	defer reading.Wait()
	defer func() { noError(t, errors.Join(conn.Close(), receiver.Close())) }()

	v := &serverConn{host: &ReplicaHost{}, conn: conn}
	isPaced := func() bool {
		var rate uint64
		noError(t, socketOf(conn).Control(func(fd uintptr) {
			rate, err = unix.GetsockoptUint64(int(fd), unix.SOL_SOCKET, unix.SO_MAX_PACING_RATE)
		}))
		noError(t, err)
		return rate != math.MaxUint64
	}
	end := v.pace(t.Context())
	testbed.Until(t, "the transfer is paced", func() bool {
		v.host.lookUps.Add(1)
		_, err := conn.Write(make([]byte, 1<<10))
		noError(t, err)
		return isPaced()
	})
	testbed.Until(t, "it runs freely without look-ups", func() bool { return !isPaced() })
	end()
	if isPaced() {
		t.Error("the connection is still paced after the transfer")
	}
}
