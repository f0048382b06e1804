// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file opens more connections than a quick test should.

package drpc

import (
	"fmt"
	"net"
	"testing"

	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

func TestTenThousandIdleConnections(t *testing.T) {
	for i := range 3 {
		t.Run(fmt.Sprint("port", i), func(t *testing.T) {
			// Both ends of each connection are in this process, so the server must not keep them all.
			b := start(t, nil, func(s *Server) { s.deps.Files = fdlimit.New(4096).Share })
			b.serve()
			l := []net.Listener{b.deps.Listeners.Calls, b.deps.Listeners.Invocations, b.deps.Listeners.HTTP.Plain}[i]
			for range 10_000 {
				b.send(l, "")
			}
			b.works()
		})
	}
}
