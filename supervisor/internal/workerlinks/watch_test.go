// SPDX-License-Identifier: Apache-2.0

package workerlinks

import (
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestTheKernelsTableHasAConnection(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	want := socket{local: netip.MustParseAddrPort(conn.LocalAddr().String()), remote: netip.MustParseAddrPort(listener.Addr().String()), established: true}
	if found := slices.Contains(readSockets(), want); found != (runtime.GOOS == "linux") {
		t.Errorf("%+v is in the table: %t", want, found)
	}
}

func TestALinkIsStuckUntilItAnswers(t *testing.T) {
	t.Parallel()
	workers, nameless := remoteWorkers(map[string]*storm.Assignment{"broken": nil, "t": {
		ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{
			{1, 1}: {Node: "self", Port: []int64{6700}}, {2, 2}: {Node: "other", Port: []int64{6700}}, {3, 3}: {Node: "nameless", Port: []int64{6701}},
		},
	}}, func(*storm.Assignment) map[string]netip.Addr {
		return map[string]netip.Addr{"other": netip.MustParseAddr("10.0.0.2"), "nameless": {}}
	})
	if want := []monitor.WorkerLink{{Topology: "t", Supervisor: "nameless", RefusedPort: 6701}}; !slices.Equal(nameless, want) {
		t.Errorf("the links to names that do not exist are %v, want %v", nameless, want)
	}
	line := func(remote, state string, timeouts int) string {
		return fmt.Sprintf("0: 0100000A:9C40 %s %s 00000010:00000000 01:00000020 %08X 0 0 1\n", remote, state, timeouts)
	}
	const (
		worker    = "0200000A:1A2C"
		ofJava    = "0000000000000000FFFF00000200000A:1A2C"
		otherPort = "0200000A:1A2D"
	)
	var w Watch
	now := time.Unix(100, 0)
	for i, step := range []struct{ table, want string }{
		{line(worker, "01", 1) + line(otherPort, "01", 9) + line(worker, "04", 9) + line("02:", "01", 9), "[]"},
		{line(worker, "01", 3), "[{t other 0 0 0}]"},
		{line(ofJava, "01", 5) + line(worker, "01", 0), "[{t other 2000 0 0}]"},
		{"", "[{t other 2000 0 0}]"},
		{line(worker, "02", 1), "[{t other 6000 0 0}]"},
		{line(worker, "01", 0), "[]"},
		{line(worker, "02", 1), "[{t other 0 0 0}]"},
		{"", "[{t other 0 0 0}]"},
		{"", "[{t other 0 0 0}]"},
		{"", "[]"},
	} {
		now = now.Add(2 * time.Second)
		w.update(workers, parseSockets(step.table), now)
		if got := fmt.Sprint(w.links()); got != step.want {
			t.Fatalf("step %d has %s, want %s", i, got, step.want)
		}
	}
}

func TestARefusalIsReportedUntilAConnectionSucceeds(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := netip.MustParseAddrPort(listener.Addr().String())
	workers := map[netip.AddrPort]remoteWorker{address: {topology: "t", supervisor: "other"}}
	var r refusals
	look := func(wantTried, wantRefused int, sockets ...socket) {
		t.Helper()
		var due []netip.AddrPort
		r, due = r.next(workers, sockets)
		r.try(t.Context(), due)
		if len(due) != wantTried || len(r.links()) != wantRefused {
			t.Fatalf("tried %v, and found %v", due, r.links())
		}
	}
	connected := socket{remote: address, established: true}
	look(0, 0)
	look(1, 0)
	look(0, 0)
	look(0, 0, connected)
	_ = listener.Close()
	look(0, 0)
	look(1, 1)
	look(1, 1)
	look(0, 0, connected)
}

func TestAWorkerIsUnconnectedUntilAConnectionLasts(t *testing.T) {
	t.Parallel()
	at := func(node string, port int64) *storm.NodeInfo { return &storm.NodeInfo{Node: node, Port: []int64{port}} }
	assignments := map[string]*storm.Assignment{
		"t":     {ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: at("self", 6700), {2, 2}: at("other", 6700)}},
		"alone": {ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: at("self", 6701), {2, 2}: at("self", 6701)}},
	}
	workers := map[netip.AddrPort]remoteWorker{netip.MustParseAddrPort("10.0.0.2:6700"): {"t", "other"}}
	to := func(remote string, from uint16) socket {
		return socket{local: netip.AddrPortFrom(netip.MustParseAddr("10.0.0.1"), from), remote: netip.MustParseAddrPort(remote), established: true}
	}
	nimbus := to("10.0.0.9:6627", 1)
	var f firstContacts
	now := time.Unix(100, 0)
	for i, step := range []struct {
		sockets []socket
		want    []string
	}{
		{[]socket{nimbus, to("10.0.0.2:6700", 2)}, nil},
		{[]socket{nimbus, to("10.0.0.2:6700", 3), to("10.0.0.1:6700", 4)}, []string{"other", "self"}},
		{nil, nil},
		{[]socket{nimbus, to("10.0.0.1:6700", 4)}, []string{"other", "self"}},
		{[]socket{nimbus, to("10.0.0.1:6700", 4), to("10.0.0.2:6700", 5)}, []string{"other"}},
		{[]socket{nimbus, to("10.0.0.2:6700", 5)}, nil},
		{[]socket{nimbus}, nil},
	} {
		now = now.Add(connectsWithin)
		f.await(assignments, now)
		f.update(workers, step.sockets)
		var got []string
		for _, link := range f.links(now) {
			got = append(got, link.Supervisor)
		}
		slices.Sort(got)
		if !slices.Equal(got, step.want) {
			t.Fatalf("at step %d, the workers on %v are unconnected, want %v", i, got, step.want)
		}
	}
}
