// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on what a gateway remembers of other gateways, refusals and ended topologies.

package gateway

import (
	"net"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestAStandbyThatHasLeftIsForgotten(t *testing.T) {
	t.Parallel()
	g := &Gateway{term: &term{standbys: map[string]int{}}}
	ours, theirs := net.Pipe()
	if err := theirs.Close(); err != nil {
		t.Fatal(err)
	}
	g.serveWatch(ours, "standby")
	if len(g.term.standbys) != 0 {
		t.Errorf("the standbys are %v, want none", g.term.standbys)
	}
}

func TestRememberedRefusalsAreBounded(t *testing.T) {
	t.Parallel()
	var e peerEvents
	now := time.Now()
	for i := range maxRefusals + 1 {
		e.isRepeated(strconv.Itoa(i), now)
	}
	if len(e.refusals) > maxRefusals {
		t.Errorf("%d refusals are remembered, want at most %d", len(e.refusals), maxRefusals)
	}
}

func TestDisksWithBuffersAreBounded(t *testing.T) {
	t.Parallel()
	disks := map[string]custodian{}
	for i := range maxCustodians {
		disks[strconv.Itoa(i)] = custodian{}
	}
	g := &Gateway{term: &term{}}
	g.term.custody.stored.Store(&custody{Disks: disks})
	if err := g.takeBuffersLeft(t.Context(), sitestore.GatewayID{Disk: "new"}, buffersLeft{Count: 1}); err == nil {
		t.Errorf("disk %d was accepted", maxCustodians+1)
	}
}

func TestOnlyTheLastEndedTopologiesAreRecorded(t *testing.T) {
	t.Parallel()
	g := &Gateway{term: &term{}, siteStore: sitestore.New(nimbustest.Start(t, nimbustest.Options{}).State)}
	ledger := g.siteStore.EndedLedger(g.term.self)
	ended := make([]string, maxEnded)
	for i := range ended {
		ended[i] = strconv.Itoa(i)
	}
	testbed.Must(t, ledger.Write(t.Context(), ended))
	want := slices.Concat(ended[1:], []string{"new"})
	g.recordEnd(t.Context(), "new")
	testbed.Must(t, ledger.Read(t.Context(), &ended))
	if !slices.Equal(ended, want) {
		t.Errorf("%d topologies are recorded from %s on, want the last %d", len(ended), ended[0], maxEnded)
	}
}
