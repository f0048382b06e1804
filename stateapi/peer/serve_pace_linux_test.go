// SPDX-License-Identifier: Apache-2.0

package peer

// This file checks on a real socket that a transfer is paced only while it fills its link and look-ups arrive.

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

func TestWhichTransfersArePaced(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		freeRunResult
		previous float64
		want     uint64
	}{
		"FillsItsLink":    {freeRunResult{rate: 1000, sending: 1, hadLookUps: true}, 0, 850},
		"HasLostPackets":  {freeRunResult{rate: 10, sending: 1, hadLookUps: true}, 1000, 850},
		"HasNoLookUps":    {freeRunResult{rate: 1000, sending: 1}, 1000, 0},
		"WaitsForTheDisk": {freeRunResult{rate: 1000, sending: 0.5, hadLookUps: true}, 1000, 0},
	} {
		if got := c.limit(c.previous); got != c.want {
			t.Errorf("%s: the limit is %d, want %d", name, got, c.want)
		}
	}
}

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
	pacingRate := func() uint64 {
		var rate uint64
		noError(t, socketOf(conn).Control(func(fd uintptr) {
			rate, err = unix.GetsockoptUint64(int(fd), unix.SOL_SOCKET, unix.SO_MAX_PACING_RATE)
		}))
		noError(t, err)
		return rate
	}
	// The test's own limit stands for a slow link, until the pacer replaces it by a lower one.
	const link = 1 << 20
	noError(t, setRate(socketOf(conn), link))
	reading.Go(func() {
		for err := error(nil); err == nil; {
			_, err = conn.Write(make([]byte, 1<<20))
		}
	})
	end := v.pace(t.Context())
	testbed.Until(t, "the transfer is paced", func() bool {
		v.host.lookUps.Add(1)
		return pacingRate() != link
	})
	end()
	if pacingRate() != math.MaxUint64 {
		t.Error("the connection is still paced after the transfer")
	}
}
