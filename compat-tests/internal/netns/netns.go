// SPDX-License-Identifier: Apache-2.0

// This file makes the namespaces and their links.

package netns

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/netem"
)

// Network has machines of their own as far as the network goes: namespaces on a bridge that this machine is on too.
type Network struct {
	t          *testing.T
	Center     string            // this machine's address
	Hosts      map[string]string // the others'
	links      int
	renumbered int
	// names is the directory of the daemons' hosts files.
	names string
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v: %s", program, strings.Join(args, " "), err, out)
	}
}

// addBridge makes a bridge whose number, which is also that of its subnet, no other test has at this time.
func addBridge(t *testing.T) int {
	t.Helper()
	const subnets = 250
	for i := range subnets {
		id := (os.Getpid() + i) % subnets
		out, err := exec.CommandContext(t.Context(), "ip", "link", "add", fmt.Sprintf("gust%d", id), "type", "bridge").CombinedOutput()
		if err == nil {
			return id
		}
		if !strings.Contains(string(out), "File exists") {
			t.Fatalf("add a bridge: %v: %s", err, out)
		}
	}
	t.Fatal("add a bridge: all numbers are in use")
	return 0
}

// New makes a machine for each name. They go with the test.
func New(t *testing.T, names ...string) *Network {
	t.Helper()
	testbed.NeedRoot(t, "to make network namespaces")
	testbed.NeedProgram(t, "ip", "make setup")
	id := addBridge(t)
	address := func(i int) string { return fmt.Sprintf("10.213.%d.%d", id, i) }
	bridge := fmt.Sprintf("gust%d", id)
	n := &Network{t: t, Center: address(1), Hosts: map[string]string{}}
	remove := func(args ...string) {
		t.Cleanup(func() {
			if out, err := exec.CommandContext(context.WithoutCancel(t.Context()), "ip", args...).CombinedOutput(); err != nil {
				t.Errorf("ip %s: %v: %s", strings.Join(args, " "), err, out)
			}
		})
	}
	remove("link", "delete", bridge)
	run(t, "ip", "address", "add", n.Center+"/24", "dev", bridge)
	run(t, "ip", "link", "set", bridge, "up")
	for i, name := range names {
		space, end := n.space(name), fmt.Sprintf("%s-%d", bridge, i)
		run(t, "ip", "netns", "add", space)
		remove("netns", "delete", space)
		run(t, "ip", "link", "add", end, "type", "veth", "peer", "name", "eth0", "netns", space)
		remove("link", "delete", end) // a namespace lives on for as long as the kernel has connections of it to close
		run(t, "ip", "link", "set", end, "master", bridge, "up")
		n.Hosts[name] = address(2 + i)
		run(t, "ip", "-n", space, "address", "add", n.Hosts[name]+"/24", "dev", "eth0")
		run(t, "ip", "-n", space, "link", "set", "lo", "up")
		run(t, "ip", "-n", space, "link", "set", "eth0", "up")
	}
	return n
}

func (n *Network) space(name string) string { return fmt.Sprintf("gust%d-%s", os.Getpid(), name) }

// Under gives the commands that put processes on their machines.
func (n *Network) Under() map[string][]string {
	all := map[string][]string{}
	for name := range n.Hosts {
		all[name] = []string{"ip", "netns", "exec", n.space(name)}
	}
	return all
}

// Link lays an emulated line between two machines, beside the bridge, and gives their addresses on it. It goes with the test.
func (n *Network) Link(a, b string, seed uint64) (l *netem.Link, ofA, ofB string) {
	n.links++
	ofA, ofB = fmt.Sprintf("10.214.%d.1", n.links), fmt.Sprintf("10.214.%d.2", n.links)
	ends := [2]netem.End{{Space: n.space(a), Address: ofA}, {Space: n.space(b), Address: ofB}}
	return n.open(netem.Config{Ends: ends, Seed: seed}), ofA, ofB
}

// open lays a line that goes with the test.
func (n *Network) open(cfg netem.Config) *netem.Link {
	l, err := netem.Open(n.t.Context(), cfg)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() {
		if err := l.Close(); err != nil {
			n.t.Error(err)
		}
	})
	return l
}

// Cut has all that a machine sends to this one go astray. heal ends that.
func (n *Network) Cut(name string) (heal func()) { return n.CutFrom(name, n.Center) }

// CutFrom is like Cut for what a machine sends to any one address.
func (n *Network) CutFrom(name, address string) (heal func()) {
	run(n.t, "ip", "-n", n.space(name), "neighbour", "replace", address, "lladdr", "02:00:00:00:00:01", "dev", "eth0", "nud", "permanent")
	return func() { run(n.t, "ip", "-n", n.space(name), "neighbour", "delete", address, "dev", "eth0") }
}

// Reject makes a machine's TCP connections to a port of an address fail at once, as a firewall may. heal ends that.
func (n *Network) Reject(name, address string, port int) (heal func()) {
	rule := func(verb string) {
		run(n.t, "ip", "-n", n.space(name), "rule", verb, "to", address, "ipproto", "tcp", "dport", strconv.Itoa(port), "prohibit")
	}
	rule("add")
	return func() { rule("delete") }
}

// Unplug cuts a machine off from all others, while its processes run on. plug ends that.
func (n *Network) Unplug(name string) (plug func()) {
	run(n.t, "ip", "-n", n.space(name), "link", "set", "eth0", "down")
	return func() { run(n.t, "ip", "-n", n.space(name), "link", "set", "eth0", "up") }
}

// DropOrphans makes a machine give up within a second on data that ended processes have left in their sockets. Otherwise its kernel would
// deliver that data when it is plugged in again, which a machine that has lost its power cannot do.
func (n *Network) DropOrphans(name string) {
	run(n.t, "ip", "netns", "exec", n.space(name), "sysctl", "-qw", "net.ipv4.tcp_orphan_retries=1")
}

// Renumber gives a machine another address, and returns it. Nothing answers at the former one.
func (n *Network) Renumber(name string) string {
	n.renumbered++
	former := n.Hosts[name]
	n.Hosts[name] = fmt.Sprint(strings.TrimSuffix(n.Center, "1"), 100+n.renumbered)
	run(n.t, "ip", "-n", n.space(name), "address", "delete", former+"/24", "dev", "eth0")
	run(n.t, "ip", "-n", n.space(name), "address", "add", n.Hosts[name]+"/24", "dev", "eth0")
	return n.Hosts[name]
}

// Limit bounds what a machine sends; rate is as tc has it, such as "8mbit".
func (n *Network) Limit(name, rate string) {
	run(n.t, "tc", "-n", n.space(name), "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", rate, "burst", "32kb", "latency", "50ms")
}

// Crawl lets a host send only 64 kbit/s, behind a queue of a second, until restore is called.
func (n *Network) Crawl(name string) (restore func()) {
	run(n.t, "tc", "-n", n.space(name), "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", "64kbit", "burst", "2kb", "latency", "1s")
	return func() { run(n.t, "tc", "-n", n.space(name), "qdisc", "del", "dev", "eth0", "root") }
}
