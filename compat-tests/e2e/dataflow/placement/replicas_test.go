// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes machines away from a job with two replicas.

package placement

import (
	"encoding/json"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// submitTwice submits the job with two replicas, and returns a connection to its Redis server.
func (j *job) submitTwice() (conn redigo.Conn) {
	j.t.Helper()
	testbed.NeedProgram(j.t, "redis-server", "make storm-redis")
	address, dir := testbed.Addr(j.t), j.t.TempDir()
	host, port, err := net.SplitHostPort(address)
	j.Must(err)
	server, err := testbed.Start(testbed.Command{
		Name: "redis-server", Dir: dir, Log: filepath.Join(dir, "log"), Argv: []string{"redis-server", "--bind", host, "--port", port, "--save", ""},
	})
	j.Must(err)
	j.t.Cleanup(server.Kill)
	j.Await("Redis", func() bool {
		conn, err = redigo.Dial("tcp", address)
		return err == nil
	})
	j.t.Cleanup(func() { _ = conn.Close() })
	j.submit(map[string]string{redisSetting: address})
	return conn
}

// expectEachResultOnce checks the stream to which Redis appends the new results.
func (j *job) expectEachResultOnce(conn redigo.Conn, want map[string]int64) {
	j.t.Helper()
	j.Await("all results in Redis", func() bool {
		length, err := redigo.Int(conn.Do("XLEN", "results"))
		j.Must(err)
		return length >= len(want)
	})
	entries, err := redigo.Values(conn.Do("XRANGE", "results", "-", "+"))
	j.Must(err)
	seen := map[string]bool{}
	for _, entry := range entries {
		parts, err := redigo.Values(entry, nil)
		j.Must(err)
		fields, err := redigo.StringMap(parts[1], nil)
		j.Must(err)
		var r result
		j.Must(json.Unmarshal([]byte(fields["value"]), &r))
		if seen[r.ID()] || r.Value != want[r.ID()] {
			j.t.Fatalf("Redis has %s twice, or with the value %d instead of %d", r.ID(), r.Value, want[r.ID()])
		}
		seen[r.ID()] = true
	}
}

// statesApart reports whether no supervisor holds states of both replicas, and each state has a replica.
func (j *job) statesApart(states *statestore.Store) bool {
	j.t.Helper()
	records, _, err := states.Records(j.t.Context())
	j.Must(err)
	second := map[replica.Peer]bool{}
	for _, r := range records {
		hosts, own := slices.Concat(r.Config.Copies...), strings.HasSuffix(r.Def.Component, "@2")
		for _, peer := range append(hosts, r.Config.Owner) {
			if other, used := second[peer]; len(hosts) == 0 || used && other != own {
				return false
			}
			second[peer] = own
		}
	}
	return len(second) == 4
}

func TestTheOtherReplicaDoesNotNoticeALostMachine(t *testing.T) {
	j := newJob(t, "sums", 4)
	conn, states := j.submitTwice(), j.States()
	j.progress(0)
	j.progress(1)
	j.Await("the states of the two replicas to share no machine", func() bool { return j.statesApart(states) })
	j.expectRefusal("must not share a machine", "move", j.name, "long", "--to", j.tasks("long@2")[0].host)
	j.undisturbed("a rebalance", func() { j.rebalance(4) })
	j.rebalance(2)
	j.progress(0)
	j.progress(1)
	j.Await("the states of the two replicas to share no machine", func() bool { return j.statesApart(states) })

	before, lost := j.pids(), time.Now()
	j.Lose(j.tasks("long")[0].host)
	j.progress(1)
	j.progress(0) // It has recovered, and has caught up.
	j.expectSurvivors(before)
	j.expectNoReplay(1, lost, "the loss of the other replica's machine")
	if one, two := j.tasks("long")[0].host, j.tasks("long@2")[0].host; one == two {
		t.Errorf("both replicas run on %s", one)
	}
	want := reference()
	j.expectExact(0, want)
	j.expectExact(1, want)
	j.expectEachResultOnce(conn, want)
}

// With two machines, each holds the other's state replicas, so the survivor's checkpoints wait for Nimbus. Its output must not.
func TestOutputGoesOnWhileCheckpointsWait(t *testing.T) {
	j := newJob(t, "sums", 2)
	j.Daemon("127.0.0.3").Kill()
	j.Await("Nimbus to miss the supervisor", func() bool {
		summary, err := j.Supervisor(t.Context(), "127.0.0.3")
		return err == nil && summary == nil
	})
	conn := j.submitTwice()
	j.progress(0)
	if status := j.info().GetSchedStatus(); !strings.Contains(status, "replica 2 of the dataflow needs a machine on which replica 1 does not run") {
		t.Errorf("on one machine, the status is %q", status)
	}
	j.Must(j.StartDaemon(t.Context(), "127.0.0.3"))
	j.progress(1)
	j.AwaitReplicas()

	lost := time.Now()
	j.Daemon(gustcluster.Nimbus).Kill()
	j.Lose("127.0.0.2")
	for range 5 {
		j.progress(1)
	}
	j.expectNoReplay(1, lost, "the loss of Nimbus and of the other replica's machine")
	want := reference()
	j.expectExact(1, want)
	j.expectEachResultOnce(conn, want)
}
