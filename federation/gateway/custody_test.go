// SPDX-License-Identifier: Apache-2.0

// This file tests that a gateway's disk is never shown as dispensable while acked tuples exist only there.

package gateway

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

// electLaggard has tuples acked without the standby, which then replaces the gateway on hostA.
func (d *twoDisks) electLaggard(t *testing.T) (former *site) {
	t.Helper()
	d.awaitInSync(t)
	d.standby.stop()
	d.sender.emitAcked(t, 1000)
	former = d.active
	former.stop()
	d.active = d.eu.startOn(t, hostB)
	d.active.awaitRole(t, roleActive)
	return former
}

// statusOfA returns the status of the gateway on hostA.
func (d *twoDisks) statusOfA() sitestore.GatewayStatus {
	return d.active.gateway.candidate.active().gatewayStatus()[0]
}

func (d *twoDisks) awaitDataProblem(t *testing.T, listed bool) {
	t.Helper()
	d.eu.StartNimbus(t, nil)
	defer d.eu.StopNimbus() // It would reassign the stand-ins.
	client := d.eu.Client(t)
	nimbustest.Until(t, fmt.Sprint("the problem about ", hostA, " to be listed: ", listed), func() bool {
		overview, err := monitor.GetOverview.Ask(t.Context(), client, monitor.Query{})
		found := slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool { return p.Kind == "gateway-data" && p.Host == hostA })
		return err == nil && found == listed
	})
}

func TestAGatewayIsRetiredOnlyAfterItsTuplesAreHandedOver(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	former := d.electLaggard(t)

	t.Log("the gateway returns, but a buffer that cannot be opened keeps it from handing anything over")
	obstacle := filepath.Join(former.gateway.cfg.Dir, d.id, "0.0", "!", "released")
	testbed.Must(t, os.MkdirAll(obstacle, 0o700))
	d.standby = d.eu.startOn(t, hostA)
	var status sitestore.GatewayStatus
	nimbustest.Until(t, "its mirrors to be complete", func() bool {
		status = d.statusOfA()
		explained := status.Behind == sitestore.HandingOver && status.BuffersFault != ""
		return status.InSync || explained
	})
	if status.InSync || status.Buffers == 0 {
		t.Fatalf("a gateway with the only replica of acked tuples has the status %+v", status)
	}
	d.awaitDataProblem(t, true)

	t.Log("it is retired as soon as it is shown as in sync")
	testbed.Must(t, os.Remove(obstacle))
	nimbustest.Until(t, "the hand-over", func() bool { return d.statusOfA().InSync })
	d.standby.loseDisk(t)
	d.awaitDataProblem(t, false)
	d.us.start(t, nil)
	d.bolt.awaitAll(t, d.sender)
}

func TestALostDiskWithTuplesIsAProblemUntilItIsGivenUp(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	d.electLaggard(t).loseDisk(t)

	t.Log("neither a restart of the active gateway nor an empty disk on that host ends the problem")
	d.active.stop()
	d.active = d.eu.startOn(t, hostB)
	d.active.awaitRole(t, roleActive)
	d.standby = d.eu.startOn(t, hostA)
	d.awaitInSync(t)
	if status := d.statusOfA(); !status.BuffersUnknown {
		t.Errorf("the host has the status %+v", status)
	}
	d.awaitDataProblem(t, true)
	if forgotten, err := Forget(t.Context(), d.eu.State, hostA); err != nil || !forgotten.Tuples {
		t.Errorf("gave up %q, %v", forgotten.Summary(), err)
	}
	d.awaitDataProblem(t, false)

	t.Log("a gateway whose standby was in sync leaves nothing behind")
	d.awaitInSync(t)
	d.active.loseDisk(t)
	active := d.standby.awaitRole(t, roleActive)
	if status := active.gatewayStatus()[1]; status.HasBuffers() {
		t.Errorf("the host has the status %+v", status)
	}

	t.Log("the active gateway's buffers of an unknown topology are not mirrored")
	testbed.Must(t, os.MkdirAll(filepath.Join(active.cfg.Dir, "absent", "0.0", "channel"), 0o700))
	d.awaitDataProblem(t, true)
}

func TestWhichDisksMayHaveTuplesAfterAnElection(t *testing.T) {
	t.Parallel()
	a := sitestore.GatewayID{Host: "a", Disk: "a"}
	b := sitestore.GatewayID{Host: "b", Disk: "b"}
	c := sitestore.GatewayID{Host: "c", Disk: "c"}
	for name, test := range map[string]struct {
		ledger   custody
		previous sitestore.ActiveGateway
		empty    sitestore.GatewayID // reports that it has no buffer
		want     string
	}{
		"the first election":        {want: "[]"},
		"a restart":                 {ledger: custody{Term: 1, Active: b}, previous: termOf(b, 1), want: "[]"},
		"it was in sync":            {ledger: custody{Term: 1, Active: a, Complete: []sitestore.GatewayID{b}}, previous: termOf(a, 1), want: "[]"},
		"it was behind":             {ledger: custody{Term: 1, Active: a}, previous: termOf(a, 1), want: "[a]"},
		"another was in sync":       {ledger: custody{Term: 1, Active: a, Complete: []sitestore.GatewayID{c}}, previous: termOf(a, 1), want: "[a c]"},
		"that one has handed over":  {ledger: custody{Term: 1, Active: a, Complete: []sitestore.GatewayID{c}}, previous: termOf(a, 1), empty: c, want: "[]"},
		"an unrelated one is empty": {ledger: custody{Term: 1, Active: a}, previous: termOf(a, 1), empty: c, want: "[a]"},
		"an earlier release":        {previous: termOf(a, 1), want: "[a]"},
		"a term without an entry":   {ledger: custody{Term: 1, Active: a, Complete: []sitestore.GatewayID{b}}, previous: termOf(c, 2), want: "[a c]"},
	} {
		ledger := test.ledger
		ledger.Disks = map[string]custodian{}
		ledger.succeed(test.previous, b, 3)
		ledger.report(test.empty, buffersLeft{})
		if got := fmt.Sprint(slices.Sorted(maps.Keys(ledger.Disks))); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

func termOf(gateway sitestore.GatewayID, term uint64) sitestore.ActiveGateway {
	return sitestore.ActiveGateway{GatewayID: gateway, Term: term}
}
