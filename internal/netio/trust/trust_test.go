// SPDX-License-Identifier: Apache-2.0

package trust

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestWhoIsAdmitted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		list, peer string
		want       bool
	}{
		{"", "127.0.0.9", true},
		{"", "::1", true},
		{"", "203.0.113.5", false},
		{"203.0.113.5", "::ffff:203.0.113.5", true},
		{"203.0.113.5", "203.0.113.6", false},
		{"203.0.113.77/24", "203.0.113.6", true},
		{"::ffff:203.0.113.0/120", "203.0.113.6", true},
		{"0.0.0.0/0", "2001:db8::1", false},
		{"::/0", "203.0.113.6", false},
		{"0.0.0.0/0 ::/0", "2001:db8::1", true},
		{"fe80::/64", "fe80::77%eth9", true},
	} {
		networks, err := Parse(strings.Fields(c.list))
		if err != nil {
			t.Fatal(err)
		}
		if got := NewGate(networks, zap.NewNop()).Admits(netip.MustParseAddr(c.peer), &net.TCPAddr{}); got != c.want {
			t.Errorf("[%s] admits %s: %t, want %t", c.list, c.peer, got, c.want)
		}
	}
	for _, own := range OwnAddresses() {
		if !NewGate(nil, zap.NewNop()).Admits(own, &net.TCPAddr{}) {
			t.Errorf("this machine's address %s is refused", own)
		}
	}
}

func TestBadEntriesAreNamed(t *testing.T) {
	t.Parallel()
	for _, entry := range []string{"node1", "10.0.0.*", "10.0.0.0/33", "10.0.0.1:6627", "0.0.0.0", "::", "10.0.0.1, 10.0.0.2", ""} {
		if _, err := Parse([]string{"10.0.0.1", entry}); err == nil || !strings.Contains(err.Error(), `"`+entry+`"`) {
			t.Errorf("%q: got %v, want an error that names it", entry, err)
		}
	}
}

func TestRefusalsAreLoggedAtALimitedRateAndForgotten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		core, logs := observer.New(zap.InfoLevel)
		gate := NewGate(nil, zap.New(core))
		peer := netip.MustParseAddr("2001:db8::1")
		for range 100 {
			gate.Admits(peer, &net.TCPAddr{})
		}
		if got := logs.All(); len(got) != 1 || got[0].ContextMap()["address"] != peer.String() {
			t.Errorf("one host has caused these lines: %v", got)
		}
		if got := gate.Refused(); !slices.Equal(got, []netip.Addr{peer}) {
			t.Errorf("refused %v, want %s", got, peer)
		}
		for range 10_000 {
			peer = peer.Next()
			gate.Admits(peer, &net.TCPAddr{})
		}
		if logs.Len() != logBurst || len(gate.Refused()) != maxRemembered {
			t.Errorf("10,000 hosts have caused %d lines and %d entries", logs.Len(), len(gate.Refused()))
		}
		synctest.Sleep(2 * remembered)
		if got := gate.Refused(); len(got) > 0 {
			t.Errorf("%d old refusals are remembered", len(got))
		}
	})
}

func FuzzParse(f *testing.F) {
	f.Add("10.0.0.7/8")
	f.Add("::ffff:10.0.0.0/100")
	f.Fuzz(func(t *testing.T, entry string) {
		first, err := Parse([]string{entry})
		if err != nil {
			return
		}
		if again, err := Parse(first.Strings()); err != nil || !slices.Equal(first, again) {
			t.Errorf("%q is %v, and then %v: %v", entry, first, again, err)
		}
	})
}
