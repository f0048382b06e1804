// SPDX-License-Identifier: Apache-2.0

// This file compares with Storm's Redis state.

package state

import (
	"bytes"
	"context"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// differences are those of DESIGN.md's table, by number.
const differences = `1 commit of a txid that nobody prepared: Redis accepted, in memory refused, gust refused
2 value after a prepare and commit under a txid not above the last committed one: Redis refused, in memory 1, gust 1
3 a component and task of the same names in another topology: Redis 1, in memory null, gust null
4 prepare after another worker has opened the state: Redis accepted, in memory accepted, gust refused
5 opening under other registrations: Redis accepted, in memory accepted, gust accepted
6 a list that was put and then got an element: Redis [], in memory [1], gust []
7 a committed value after a restart of the worker: Redis 1, in memory null, gust 1
8 a null value: Redis default, in memory refused, gust default
`

// redis starts a server that keeps nothing, and gives its port.
func redis(tb testing.TB) int {
	tb.Helper()
	testbed.NeedProgram(tb, "redis-server", "make storm-redis")
	ports, err := testbed.Ports(1)
	if err != nil {
		tb.Fatal(err)
	}
	var out bytes.Buffer
	cmd := exec.Command("redis-server", "--port", strconv.Itoa(ports[0]), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--dir", tb.TempDir())
	cmd.Stdout = &out
	if err := cmd.Start(); err != nil {
		tb.Fatalf("start redis-server (make setup installs it): %v", err)
	}
	tb.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // killed
	})
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	if err := testbed.Await(ctx, "redis-server", 20*time.Millisecond, func() (bool, error) {
		conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(ports[0])))
		if err != nil {
			return false, nil //nolint:nilerr // not yet
		}
		return true, conn.Close()
	}); err != nil {
		tb.Fatalf("%v\n%s", err, out.String())
	}
	return ports[0]
}

// redisJars is the class path of Storm's Redis state.
func redisJars(tb testing.TB) string {
	tb.Helper()
	dir := testbed.Need(tb, func() (string, error) {
		return testbed.Find("GUST_STORM_REDIS", filepath.Join("build", "storm-redis", testbed.Storm2), "storm-redis-"+testbed.Storm2+".jar", "make storm-redis")
	})
	return filepath.Join(dir, "*")
}
