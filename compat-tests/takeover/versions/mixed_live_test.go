// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests gust's daemons beside stock's on one cluster.

package versions

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// TestMixedCluster runs a word count on clusters that are partly stock's and partly gust's, with the kill of a worker, a
// rebalance and the end of the topology. The cut is a stock Supervisor that takes orders from gust.
func TestMixedCluster(t *testing.T) {
	zk, nimbus, supervisor := gustcluster.ZooKeeper, gustcluster.Nimbus, gustcluster.Supervisor
	for _, c := range []struct {
		name string
		ours []string
		cut  bool
	}{
		{"StockSupervisor", []string{zk, nimbus}, true},
		{"StockNimbus", []string{zk, supervisor}, false},
		{"StockZooKeeper", []string{nimbus, supervisor}, false},
		{"StockNimbusAndZooKeeper", []string{supervisor}, false},
		{"StockZooKeeperAndSupervisor", []string{nimbus}, false},
		{"StockBeyondZooKeeper", []string{zk}, false},
	} {
		if !c.cut && !live() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			cluster := gustcluster.NewMixed(t, c.ours)
			s := open(t, cluster)
			w := s.submit(t, "WordCount", "words", nil)
			first := w.acking(t)
			want := "10" // stock hands nothing of its own to workers
			if slices.Contains(c.ours, supervisor) {
				want = "1"
			}
			if got := w.facts(t, first); got.Refresh != want {
				t.Errorf("worker asks for its assignment each %s s, want %s", got.Refresh, want)
			}
			kill(t, first)
			second := w.acking(t, first)
			client := s.ask(t)
			if _, err := client.Ask(t.Context(), "rebalance", "words", "0", "split=1"); err != nil {
				t.Fatalf("rebalance: %v", err)
			}
			w.gone(t, second)
			third := w.acking(t, first, second)
			if _, err := client.Ask(t.Context(), "kill", "words", "0"); err != nil {
				t.Fatalf("kill: %v", err)
			}
			w.gone(t, third)
		})
	}
}
