// SPDX-License-Identifier: Apache-2.0

// This file tests that a site relies on the sites whose named streams it reads.

package gateway

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestThePublisherOfAStreamKeepsItsPlaceAndItsName(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	f.eu.accept(t, f.asia)
	f.asia.awaitPeers(t, "eu", "mal", "us")
	f.asia.accept(t, f.eu)
	testbed.Must(t, f.asia.shareTrades(t, "eu"))
	nimbustest.Until(t, "eu reads", func() bool {
		subscriber := stream.NewClient(f.eu.Conf).Subscribe("asia/trades", stream.Subscription{})
		defer subscriber.Close()
		_, err := subscriber.Next(t.Context(), 0)
		return err == nil
	})
	f.eu.stop() // The relation has to outlast both the subscription and the gateway.
	f.eu.start(t, nil)

	f.mal.remove(t, "asia")
	f.eu.awaitRefusal(t, func() bool { return f.eu.members(t)["asia"].Name == "" }, "site mal has removed asia", "relies on it")

	_, err := roster.RemoveCall().Ask(t.Context(), f.eu.Client(t), roster.RemoveOrder{Site: "asia"})
	testbed.Must(t, err)
	next := startAlone(t, "asia")
	expectError(t, next.join(t, f.eu.invite(t, time.Hour)), "gust site invite --name asia")
	testbed.Must(t, next.join(t, f.eu.inviteAs(t, "asia")))
}
