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
	want := socket{remote: netip.MustParseAddrPort(listener.Addr().String()), established: true}
	if found := slices.Contains(readSockets(), want); found != (runtime.GOOS == "linux") {
		t.Errorf("%+v is in the table: %t", want, found)
	}
}

func TestALinkIsStuckUntilItAnswers(t *testing.T) {
	t.Parallel()
	workers := remoteWorkers(map[string]*storm.Assignment{"broken": nil, "t": {
		NodeHost: map[string]string{"self": "10.0.0.1", "other": "10.0.0.2"},
		ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{
			{1, 1}: {Node: "self", Port: []int64{6700}}, {2, 2}: {Node: "other", Port: []int64{6700}},
		},
	}}, "self")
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
		{line(worker, "01", 3), "[{t other 0}]"},
		{line(ofJava, "01", 5) + line(worker, "01", 0), "[{t other 2000}]"},
		{"", "[{t other 2000}]"},
		{line(worker, "02", 1), "[{t other 6000}]"},
		{line(worker, "01", 0), "[]"},
		{line(worker, "02", 1), "[{t other 0}]"},
		{"", "[{t other 0}]"},
		{"", "[{t other 0}]"},
		{"", "[]"},
	} {
		now = now.Add(2 * time.Second)
		w.update(workers, parseSockets(step.table), now)
		if got := fmt.Sprint(w.links()); got != step.want {
			t.Fatalf("step %d has %s, want %s", i, got, step.want)
		}
	}
}
