// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has one JAR prove on stock with Redis and on gust that sets and counts outlive the loss of machines.

package state

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
)

// underFaults is conf with which the numbers last through all faults of a test, and a checkpoint that a lost task should have answered times out soon.
func underFaults() []string {
	return []string{"topology.workers=2", "topology.max.spout.pending=300", "topology.message.timeout.secs=15"}
}

// TestProofsOnStockAndGust submits the same JAR with the same arguments: only storm.yaml says where states are.
func TestProofsOnStockAndGust(t *testing.T) {
	var truth, ours kept
	t.Run("StockWithRedis", func(t *testing.T) {
		stock := gustcluster.NewStock(t,
			`topology.state.provider: "org.apache.storm.redis.state.RedisKeyValueStateProvider"`,
			fmt.Sprintf(`topology.state.provider.config: '{"jedisPoolConfig": {"host": "127.0.0.1", "port": %d, "timeout": 60000}}'`, redis(t)),
			fmt.Sprintf("topology.classpath: %q", redisJars(t)),
			"topology.fall.back.on.java.serialization: true", // Storm 3.1 and later otherwise store only registered classes.
			`topology.kryo.register: ["org.apache.storm.spout.CheckPointState$Action"]`)
		b := boltsOn(t, stock)
		b.submit(underFaults()...)
		b.acked(numbers / 6)
		err := stock.Kill(gustcluster.Supervisor)
		b.killWorkers()
		if err := errors.Join(err, stock.StartDaemon(b.ctx, gustcluster.Supervisor)); err != nil {
			t.Fatal(err)
		}
		b.acked(numbers)
		truth = b.judge(b.killWorkers)
		b.replaysExplain(truth)
	})
	t.Run("Gust", func(t *testing.T) {
		m := newMachines(t, "one", "two", "three", "four")
		m.submit(underFaults()...)
		m.acked(numbers / 6)
		for i, name := range m.busy() { // so every task is lost, the checkpoint spout too
			m.copied(1)
			m.lose(name)
			m.acked(numbers * (i + 2) / 5)
		}
		m.copied(1)
		m.site.Daemon(gustcluster.Nimbus).Kill()
		m.acked(numbers)
		m.start(gustcluster.Nimbus)
		ours = m.judge(m.killWorkers)
		m.replaysExplain(ours)
	})
	if diff := cmp.Diff(truth.sets, ours.sets); diff != "" {
		t.Errorf("sets (-stock +gust):\n%.2000s", diff)
	}
}

// TestBoltsOnAMachineThatIsCutOff has the old worker and its state server run on, and come back while their successors work.
func TestBoltsOnAMachineThatIsCutOff(t *testing.T) {
	names := []string{"one", "two", "three"}
	network := netns.New(t, names...)
	m := newMachinesOn(t, network, nil, names...)
	m.submit(underFaults()...)
	m.acked(numbers / 6)
	m.copied(1)
	cut := m.busy()[0]
	plug := network.Unplug(cut)
	m.acked(numbers / 2)
	plug()
	m.acked(numbers)
	if slices.Contains(m.busy(), cut) {
		t.Errorf("%s still has a worker", cut)
	}
	m.replaysExplain(m.judge(m.killWorkers))
}
