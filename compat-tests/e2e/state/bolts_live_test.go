// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file restarts a separate state server under stateful bolts.

package state

import (
	"testing"

	"github.com/gust-stream/gust/stateapi/statetest"
)

func TestBoltsUnderFaults(t *testing.T) {
	server := newServed(t, nil, false)
	t.Setenv("GUST_STATE_SOCKET", server.socket)
	b := startBolts(t, "gust.state.enabled: false")
	b.acked(numbers / 6)
	b.killWorkers()
	b.acked(numbers * 2 / 6)
	b.restart(server, statetest.Kill)
	b.acked(numbers * 3 / 6)
	b.restart(server, statetest.Retire)
	b.acked(numbers * 4 / 6)
	b.killWorkers()
	b.restart(server, statetest.Retire)
	b.acked(numbers)
	b.replaysExplain(b.judge(b.killWorkers))
}

func (b *bolts) restart(server *bed, how statetest.Restart) {
	b.t.Helper()
	if err := server.Restart(how); err != nil {
		b.t.Fatal(err)
	}
}
