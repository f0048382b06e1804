// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file imports states from a Redis Cluster, and from a server on which the user may only read.

package state

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	redigo "github.com/gomodule/redigo/redis"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

// redisNode is a Redis server that needs the password "secret".
type redisNode struct {
	redigo.Conn
	address string
	ports   []int
}

func (m *machines) startRedis(more ...string) redisNode {
	m.t.Helper()
	ports, err := testbed.Ports(2)
	if err != nil {
		m.t.Fatal(err)
	}
	n := redisNode{address: "127.0.0.1:" + strconv.Itoa(ports[0]), ports: ports}
	cmd := exec.Command("redis-server", append([]string{
		"--port", strconv.Itoa(ports[0]), "--cluster-port", strconv.Itoa(ports[1]), "--bind", "127.0.0.1", "--save", "", "--dir", m.t.TempDir(), "--requirepass", "secret",
	}, more...)...)
	if err := cmd.Start(); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // killed
	})
	m.await("Redis to listen", func() bool {
		n.Conn, err = redigo.Dial("tcp", n.address, redigo.DialPassword("secret"))
		return err == nil
	})
	m.t.Cleanup(func() { _ = n.Close() })
	return n
}

// tellRedis sends a command to the first of the nodes that does not redirect it.
func (m *machines) tellRedis(nodes []redisNode, command string, args ...any) {
	m.t.Helper()
	var err error
	for _, n := range nodes {
		if _, err = n.Do(command, args...); err == nil {
			return
		}
	}
	m.t.Fatalf("%s %q: %v", command, args, err)
}

// writeInterruptedCheckpoint writes what Storm leaves when it is killed after the prepare of checkpoint 8, beside other keys. It returns
// what entriesOf must show after an import.
func (m *machines) writeInterruptedCheckpoint(nodes ...redisNode) map[string]string {
	const tombstone = "\x0b\x00"
	wrap := func(value string) string { return "\x0b\x01\x00[\xc2" + string([]byte{byte(len(value) + 1)}) + value }
	want := map[string]string{
		"$checkpointspout 0/1 __state": "committing 8", "count 0/2 txids": "7;8;", "count 1/2 txids": "7;8;", "count 0/2 a": "1",
		"count 0/2 prepared a": "2 ", "count 0/2 prepared b": "1 2",
	}
	many := []any{"count-10"}
	for i := range 2500 {
		many, want["count 1/2 "+strconv.Itoa(i)] = append(many, i, wrap("many")), "many"
	}
	for _, args := range [][]any{
		{"$checkpointspout-1", "__state", wrap("committing 8")},
		{"count-9", "a", wrap("1"), "deleted", tombstone},
		{"count-9$prepare", "a", tombstone, "b", wrap("2")},
		{"count-9$txid", "commit", 7, "prepare", 8},
		many,
		{"count-10$txid", "commit", 7, "prepare", 8},
		{"count-8$txid", "commit", 2, "prepare", 2},
		{"session-17", "user", "somebody"},
	} {
		m.tellRedis(nodes, "HSET", args...)
	}
	m.tellRedis(nodes, "SET", "page-3", "text")
	return want
}

func (m *machines) expectImport(topology string, want map[string]string, args ...string) {
	m.t.Helper()
	args = append([]string{"state", "import", topology, "--quiet-for", "1ms"}, args...)
	m.refuses("but count-8 is at 2", args...)
	args = append(args, "--tasks", "count=9-10")
	m.gust(args...)
	m.refuses("--force", args...)
	got, err := entriesOf(m.ctx, m.dialStates(), topology)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		m.t.Errorf("%v (-want +got):\n%.2000s", err, diff)
	}
}

func TestImportFromRedis(t *testing.T) {
	m := newMachines(t, "one")
	single := []redisNode{m.startRedis()}
	m.tellRedis(single, "ACL", "SETUSER", "reader", "on", ">read only", "~*", "+@read", "+select")
	m.tellRedis(single, "SELECT", 2)
	want := m.writeInterruptedCheckpoint(single...)
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("read only\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	m.refuses("needs a password", "state", "import", "single", "--redis", single[0].address)
	m.expectImport("single", want, "--redis", "redis://reader@"+single[0].address+"/2", "--redis-password-file", password)

	nodes := []redisNode{m.startRedis("--cluster-enabled", "yes"), m.startRedis("--cluster-enabled", "yes")}
	for i := range nodes {
		m.tellRedis(nodes[i:i+1], "CLUSTER", "ADDSLOTSRANGE", i*8192, i*8192+8191)
	}
	m.tellRedis(nodes[:1], "CLUSTER", "MEET", "127.0.0.1", nodes[1].ports[0], nodes[1].ports[1])
	for _, n := range nodes {
		m.await("the Redis Cluster to form", func() bool {
			info, _ := redigo.String(n.Do("CLUSTER", "INFO"))
			return strings.Contains(info, "cluster_state:ok")
		})
	}
	t.Setenv("REDISCLI_AUTH", "secret")
	m.expectImport("cluster", m.writeInterruptedCheckpoint(nodes...), "--redis", nodes[1].address)
}
