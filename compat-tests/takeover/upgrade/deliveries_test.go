// SPDX-License-Identifier: Apache-2.0

// This file has a release's gateway store which tuples it has delivered to a bolt that holds them. Today's gateway goes on with that ledger.

package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

// The worker that held the tuples is gone, so its successor must get all of them, although the ledger calls them delivered.
func TestStoredDeliveries(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.7.0", func(t *testing.T, dir string) {
		t.Helper()
		j := newJoined(t, filepath.Join(dir, "deliveries"), today)
		testbed.Must(t, j.north.Start(t.Context()))
		awaitDeliveries(t, j.north)
		j.startGateway(t, gustcluster.Gateway, activeHost)
		start(t, j.south)
		j.out.await(t, "received", numbers)
		log, err := os.ReadFile(filepath.Join(j.north.Dir, gustcluster.Gateway+".out"))
		testbed.Must(t, err)
		if strings.Contains(string(log), "cannot read which tuples") {
			t.Errorf("the gateway did not read the ledger:\n%s", log)
		}
	})
}

// recordDeliveries leaves two crashed sites. The bolt in north held all the tuples of south.
func recordDeliveries(t *testing.T, dir, binary string) {
	t.Helper()
	j := join(t, filepath.Join(dir, "deliveries"), binary)
	run(t, j.north, "submit", "testdata/held.yaml")
	j.out.emit(t, "sent", numbers)
	j.out.await(t, "received", numbers)
	awaitDeliveries(t, j.north)
	testbed.Must(t, j.north.Crash(), j.south.Crash())
}

// awaitDeliveries waits until the site's ledger for the topology "held" has a channel.
func awaitDeliveries(t *testing.T, s *gustcluster.Site) {
	t.Helper()
	id, err := s.TopologyID(t.Context(), "held")
	testbed.Must(t, err)
	session, err := s.State(t.Context())
	testbed.Must(t, err)
	defer session.Close()
	await(t, "a ledger of deliveries", func() (bool, error) {
		var ledger struct{ Channels []any }
		err := sitestore.New(session).DeliveryLedger(id).Read(t.Context(), &ledger)
		return len(ledger.Channels) > 0, err
	})
}
