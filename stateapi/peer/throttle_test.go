// SPDX-License-Identifier: Apache-2.0

// This file tests that a new replica catches up with a client that commits without a pause.

package peer_test

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
)

// slowListener delays everything that its connections write.
type slowListener struct {
	net.Listener
	delay time.Duration
}

func (l slowListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return slowConn{conn, l.delay}, err
}

type slowConn struct {
	net.Conn
	delay time.Duration
}

func (c slowConn) Write(b []byte) (int, error) {
	_ = clock.Wait(context.Background(), c.delay) // that context never ends
	return c.Conn.Write(b)
}

func TestALearnerThatIsSlowerThanTheClientCatchesUp(t *testing.T) {
	t.Parallel()
	learnerCatchesUp(t, definition(), 5*time.Millisecond, 0)
}

func learnerCatchesUp(t *testing.T, def stateapi.Definition, answerDelay, pause time.Duration) {
	t.Helper()
	m := moving{newSite(t, 1, 1), &bolt{t: t, def: def, truth: map[string]string{}}}
	m.assign("m0")
	b := m.bolt
	b.open(m.machines["m0"])
	b.commit(1, values(1, 100))
	m.answerDelay = answerDelay
	m.start("m1")
	writing, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() {
		var err error
		for i := 0; err == nil && writing.Err() == nil; i++ {
			b.truth["key-1"] = fmt.Sprint("write ", i)
			_, err = b.m.store.Write(t.Context(), b.session, batchOf(map[string]string{"key-1": b.truth["key-1"]}))
			if pause > 0 {
				_ = clock.Wait(writing, pause) // the loop checks the context
			}
		}
		ended <- err
	}()
	m.awaitReplicated(b.def)
	stop()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	m.lose("m0")
	m.assign("m1")
	b.open(m.machines["m1"])
	b.check()
}
