// SPDX-License-Identifier: Apache-2.0

package addresses

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

// names is a name service that counts its lookups. It is not safe for concurrent use.
type names struct {
	hosts   map[string]string
	lookups int
}

func (n *names) lookup(_ context.Context, host string) ([]netip.Addr, error) {
	n.lookups++
	if n.hosts[host] == "" {
		return nil, &net.DNSError{Err: "no such host", IsNotFound: host != "silent"}
	}
	return []netip.Addr{netip.MustParseAddr(n.hosts[host])}, nil
}

func TestASupervisorNotesItsAddressOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "first-address")
	dns := &names{hosts: map[string]string{"a": "192.0.2.1", "b": "192.0.2.1", "nimbus": "127.0.0.1"}}
	start := func(host string) *Own { return &Own{Host: host, Nimbus: "nimbus", File: file, Lookup: dns.lookup} }
	expect := func(when string, o *Own, want string) {
		t.Helper()
		if got, err := o.Changed(t.Context()); got != want || err != nil {
			t.Errorf("%s, the address is %q (%v), want %q", when, got, err, want)
		}
	}
	running := start("a")
	expect("at the first start", running, "")
	expect("after a restart", start("a"), "")
	expect("under another name", start("b"), "192.0.2.1")
	expect("in a container", &Own{Host: "a", Volatile: true, Lookup: dns.lookup}, "192.0.2.1")
	dns.hosts["a"] = "192.0.2.2"
	expect("after a new lease", running, "192.0.2.2")
	expect("after a restart with it", start("a"), "192.0.2.2")
	dns.hosts["a"] = ""
	expect("while the name service is down", running, "192.0.2.2")
	dns.hosts["a"] = "127.0.1.1"
	expect("with Debian's /etc/hosts", running, "127.0.0.1")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v, %v", info, err)
	}
	dns.hosts["a"] = "192.0.2.1"
	for _, damaged := range []string{"", "a 192.0", "\xff\x00"} {
		if err := os.WriteFile(file, []byte(damaged), 0o600); err != nil {
			t.Fatal(err)
		}
		expect("with a damaged file", start("a"), "192.0.2.1")
	}
}

func TestAPeerWithANewAddressIsANewNode(t *testing.T) {
	t.Parallel()
	dns := &names{hosts: map[string]string{"peer": "192.0.2.1"}}
	now := time.Now()
	peers := &Peers{Lookup: dns.lookup, Now: func() time.Time { return now }}
	a := &storm.Assignment{
		NodeHost:         map[string]string{"self": "here", "other": "peer"},
		ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: {Node: "self", Port: []int64{1}}, {2, 2}: {Node: "other", Port: []int64{1}}},
	}
	expect := func(when, node, host string, lookups int) {
		t.Helper()
		now = now.Add(resolveEvery)
		pinned := peers.Pin(t.Context(), a, "self", false)
		got := pinned.ExecutorNodePort[storm.ExecutorID{2, 2}].Node
		if got != node || pinned.NodeHost[got] != host || dns.lookups != lookups {
			t.Errorf("%s, the peer is %s on %s after %d lookups, want %s on %s after %d", when, got, pinned.NodeHost[got], dns.lookups, node, host, lookups)
		}
		if own := pinned.ExecutorNodePort[storm.ExecutorID{1, 1}].Node; own != "self" || a.NodeHost["other"] != "peer" {
			t.Errorf("%s, the own node is %s, and the original has %v", when, own, a.NodeHost)
		}
	}
	expect("without a noted address", "other", "peer", 1)
	cluster.SetAddresses(a, map[string]string{"self": "192.0.2.9", "other": "192.0.2.1"})
	expect("with one", "other@192.0.2.1", "192.0.2.1", 1)
	expect("at the next poll", "other@192.0.2.1", "192.0.2.1", 1)
	cluster.SetAddresses(a, map[string]string{"other": "192.0.2.2"})
	expect("while the name service is behind", "other@192.0.2.1", "192.0.2.1", 2)
	dns.hosts["peer"] = ""
	expect("while it is down", "other@192.0.2.1", "192.0.2.1", 3)
	dns.hosts["peer"] = "192.0.2.2"
	expect("once it has caught up", "other@192.0.2.2", "192.0.2.2", 4)
	expect("from then on", "other@192.0.2.2", "192.0.2.2", 4)
}

func TestAGatewayIsRenamedOnlyAfterItHasMoved(t *testing.T) {
	t.Parallel()
	dns := &names{hosts: map[string]string{}}
	now := time.Now()
	peers := &Peers{Lookup: dns.lookup, Now: func() time.Time { return now }}
	a := &storm.Assignment{NodeHost: map[string]string{"site:us": "gateway"}}
	for _, step := range [][2]string{{"192.0.2.1", "site:us"}, {"192.0.2.2", "site:us@192.0.2.2"}} {
		dns.hosts["gateway"] = step[0]
		now = now.Add(resolveEvery)
		if hosts := peers.Pin(t.Context(), a, "self", false).NodeHost; hosts[step[1]] == "" {
			t.Errorf("at %s, the hosts are %v", step[0], hosts)
		}
	}
}

func TestAPeerIsANewNodeOnceItsNameIsCorrected(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]string{"a stale entry": "192.0.2.99", "a missing entry": ""} {
		dns := &names{hosts: map[string]string{"peer": before}}
		now := time.Now()
		peers := &Peers{Lookup: dns.lookup, Now: func() time.Time { return now }}
		a := &storm.Assignment{NodeHost: map[string]string{"other": "peer"}}
		if hosts := peers.Pin(t.Context(), a, "self", false).NodeHost; hosts["other"] != "peer" {
			t.Errorf("with %s, the hosts are %v", name, hosts)
		}
		dns.hosts["peer"] = "192.0.2.2"
		now = now.Add(refreshEvery)
		if hosts := peers.Pin(t.Context(), a, "self", true).NodeHost; hosts["other@192.0.2.2"] != "peer" {
			t.Errorf("workers that check names get the hosts %v, want the name under the new id", hosts)
		}
		if hosts := peers.Pin(t.Context(), a, "self", false).NodeHost; hosts["other@192.0.2.2"] != "192.0.2.2" {
			t.Errorf("after %s, the hosts are %v", name, hosts)
		}
	}
}

func TestLocateTellsAMissingNameFromASilentNameService(t *testing.T) {
	t.Parallel()
	peers := &Peers{Lookup: (&names{hosts: map[string]string{"peer": "192.0.2.2"}}).lookup, Now: time.Now}
	for host, want := range map[string]string{"peer": "map[other:192.0.2.2]", "missing": "map[other:invalid IP]", "silent": "map[]"} {
		a := &storm.Assignment{NodeHost: map[string]string{"self": "peer", "other": host}}
		if got := fmt.Sprint(peers.Locate(t.Context(), a, "self")); got != want {
			t.Errorf("%s: got %s, want %s", host, got, want)
		}
	}
}
