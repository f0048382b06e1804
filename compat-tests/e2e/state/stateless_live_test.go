// SPDX-License-Identifier: Apache-2.0

//go:build live

package state

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/thrift/monitor"
)

// No timeout ends within the test, so only an early replay gets the topology going again.
func TestCheckpointsGoOnAfterTheLossOfAStatelessWorker(t *testing.T) {
	m := newMachines(t, "one")
	m.main = "org.gust.compat.RelayedState"
	m.submit("topology.message.timeout.secs=3600", "topology.acker.executors=1", "topology.max.spout.pending=30")
	m.acked(100)
	var f monitor.Flow
	workers, err := m.site.Workers()
	if err != nil || json.Unmarshal([]byte(m.gust("topology", "keyed", "--json")), &f) != nil {
		t.Fatal(err, f)
	}
	at := slices.IndexFunc(workers, func(w gustcluster.Worker) bool {
		return slices.ContainsFunc(f.Slots, func(s monitor.Slot) bool {
			return int(s.Port) == w.Port && slices.Equal(s.Components, []string{"middle"})
		})
	})
	if at < 0 {
		t.Fatalf("no worker is stateless: %+v", f.Slots)
	}
	if err := workers[at].Kill(); err != nil {
		t.Fatal(err)
	}
	killed := time.Now()
	m.acked(len(m.book().Verb("numbers", "acked")) + 60)
	t.Logf("acks have gone on after %v", time.Since(killed))
}
