// SPDX-License-Identifier: Apache-2.0

// This file tests peers that stall, or that are silent for a long time. No timeout of the server helps in these tests.

package rpc

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestHalfSentRequestsDoNotHoldTheMemory(t *testing.T) {
	t.Parallel()
	for name, unframed := range map[string]bool{"Framed": false, "Unframed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const frame = 64 << 10
			s := start(t, Config{MaxFrame: frame, MaxBuffered: 4 * frame, FrameTimeout: time.Hour, Unframed: unframed}, echo())
			id := strings.Repeat("x", frame/2)
			half := request(t, "getTopologyConf", thrift.CALL, 1, &storm.NimbusGetTopologyConfArgs{ID: id})[:frame/3]
			if unframed {
				half = half[prefixLen:]
			}
			const crowd = 200
			var peers []net.Conn
			for range crowd {
				c := plain(t, s.addr)
				peers = append(peers, c)
				_, err := c.Write(half)
				testbed.Must(t, err)
			}
			testbed.Until(t, "the budget is full", func() bool { return s.budget.Used() > 4*frame })
			testbed.Until(t, "a large call is answered", func() bool { // The first may have overtaken some of the crowd, which then go first.
				_, nimbus := dialTest(t, s.addr, ClientConfig{CallTimeout: 2 * intake.Stall, Unframed: unframed})
				got, _ := nimbus.GetTopologyConf(t.Context(), id)
				return got == id
			})
			testbed.Until(t, "a stalled peer is logged", func() bool { return s.logs.FilterMessage("incomplete frame discarded").Len() > 0 })
			for _, c := range peers {
				_ = c.Close()
			}
			testbed.Until(t, "the memory is back", func() bool { return s.budget.Used() == 0 })
		})
	}
}

func TestAHalfSentRequestDoesNotHoldTheLastConnection(t *testing.T) {
	t.Parallel()
	bounded(t, 1, func(t *testing.T, cfg Config) {
		t.Helper()
		cfg.FrameTimeout = time.Hour
		s := start(t, cfg, echo())
		half := plain(t, s.addr)
		_, err := half.Write([]byte{0, 0})
		testbed.Must(t, err)
		testbed.Until(t, "the peer is in its frame", func() bool { return s.conns.len() == 1 && s.idleCount() == 0 })
		testbed.Until(t, "another peer is served", func() bool {
			_, nimbus := dialTest(t, s.addr, ClientConfig{})
			_, err := nimbus.GetTopologyConf(t.Context(), "x")
			return err == nil
		})
		closedBy(t, half)
	})
}

func TestUnreadRepliesHoldNeitherTheMemoryNorTheWorkers(t *testing.T) {
	t.Parallel()
	big := strings.Repeat("x", DefaultMaxFrame-100)
	handler := &stub{topologyConf: func(context.Context, string) (string, error) { return big, nil }}
	s := start(t, Config{Workers: 1, WriteTimeout: time.Hour, MaxBuffered: 1}, handler)
	var deaf []net.Conn
	for range 4 {
		c := plain(t, s.addr)
		deaf = append(deaf, c)
		for seq := range int32(100) { // more than the sockets hold
			_, err := c.Write(request(t, "getTopologyConf", thrift.CALL, seq, &storm.NimbusGetTopologyConfArgs{}))
			testbed.Must(t, err)
		}
	}
	testbed.Until(t, "a peer that does not read has lost its place", func() bool { return s.conns.len() == len(deaf)-1 && s.budget.Used() > DefaultMaxFrame })
	_, nimbus := dialTest(t, s.addr, ClientConfig{CallTimeout: patience})
	if _, err := nimbus.GetTopologyConf(t.Context(), big); err != nil {
		t.Error(err)
	}
	for _, c := range deaf {
		_ = c.Close()
	}
}

// Storm's Java client connects when it is created, and begins TLS with its first call.
func TestAHandshakeMayBeginLate(t *testing.T) {
	t.Parallel()
	secure := &tls.Config{Certificates: []tls.Certificate{certificate(t, "nimbus", nil)}}
	s := start(t, Config{TLS: secure, FrameTimeout: 50 * time.Millisecond}, echo())
	late := plain(t, s.addr)
	testbed.Until(t, "the silent peer is in", func() bool { return s.conns.len() == 1 })
	for range 2 { // Each takes FrameTimeout.
		begun := plain(t, s.addr)
		_, err := begun.Write([]byte{tlsRecord})
		testbed.Must(t, err)
		closedBy(t, begun)
	}
	// A whole handshake might not be in time, but the server's report shows that it has begun one.
	_, err := late.Write([]byte{tlsRecord})
	testbed.Must(t, err)
	testbed.Until(t, "the late handshake has begun", func() bool { return s.logs.FilterMessage("TLS handshake refused").Len() == 3 })
}
