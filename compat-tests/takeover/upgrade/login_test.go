// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file upgrades a cluster that has a ZooKeeper login, and then secures its embedded server.

package upgrade

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

// Release 0.1.0 gave its topologies the daemons' login. They go on, also with new workers, beside topologies with their own.
func TestUpgradeUnderAZooKeeperLogin(t *testing.T) {
	first := releasedapi.Binary(t, releasedapi.First)
	today := testbed.Gust(t)
	ctx, out := t.Context(), newNotes(t)
	s := open(t, gustcluster.Options{Dir: t.TempDir(), Binary: first, Slots: 3, Supervisors: map[string]string{"one": "localhost"}, More: []string{
		"storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`,
		"gust.zookeeper.login.required: true", // which the release ignores
	}})
	testbed.Must(t, s.Start(ctx))
	run(t, s, "submit", "testdata/numbers.yaml")
	out.emit(t, "stored", 10)
	out.await(t, "kept", 10)

	s.Binary = today
	for _, daemon := range []string{gustcluster.ZooKeeper, gustcluster.Nimbus, "one"} {
		s.Daemon(daemon).Stop()
		testbed.Must(t, s.StartDaemon(ctx, daemon))
	}
	out.emit(t, "stored", 20)
	out.await(t, "kept", 20)
	workers, err := s.Workers()
	testbed.Must(t, err)
	if len(workers) != 1 {
		t.Fatalf("the workers are %v", workers)
	}
	testbed.Must(t, os.Remove(filepath.Join(string(out), "stored.limit")), os.Remove(filepath.Join(string(out), "kept")), workers[0].Kill())
	out.await(t, "kept", 20)

	testbed.Must(t, s.KillTopology(ctx, "numbers"))
	await(t, "the old worker to end", func() (bool, error) {
		workers, err := s.Workers()
		return len(workers) == 0, err
	})
	testbed.Must(t, os.Remove(filepath.Join(string(out), "kept")))
	run(t, s, "submit", "testdata/numbers.yaml")
	out.await(t, "kept", 20)
	id, err := s.TopologyID(ctx, "numbers")
	conn, err2 := cluster.Dial(ctx, cluster.Config{Servers: s.ZooKeeperServers(), ConnectTimeout: limit, Scheme: "digest", Auth: []byte("daemons:sesame")})
	testbed.Must(t, err, err2)
	defer conn.Close()
	acl, _, err := conn.GetACL("/storm/assignments/" + id)
	testbed.Must(t, err)
	if len(acl) != 2 || acl[0].ID == acl[1].ID {
		t.Errorf("a new topology has no login of its own: %v", acl)
	}
}
