// SPDX-License-Identifier: Apache-2.0

// This file tests gust's daemons and stock's one after the other on one disk.

package versions

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
)

// TestTakeOver starts the other kind of Nimbus or Supervisor on the disk of one that was killed: the worker runs on under its
// pid, a dead one is started anew, a rebalance and the end of the topology work. The cut is a gust supervisor after stock's.
func TestTakeOver(t *testing.T) {
	zk, nimbus, supervisor := gustcluster.ZooKeeper, gustcluster.Nimbus, gustcluster.Supervisor
	for _, c := range []struct {
		name string
		ours []string // at first
		swap string
		cut  bool
	}{
		{"SupervisorGustAfterStock", []string{zk, nimbus}, supervisor, true},
		{"SupervisorStockAfterGust", []string{zk, nimbus, supervisor}, supervisor, false},
		{"NimbusGustAfterStock", nil, nimbus, false},
		{"NimbusStockAfterGust", []string{zk, nimbus, supervisor}, nimbus, false},
	} {
		if !c.cut && !live() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			cluster := gustcluster.NewMixed(t, c.ours)
			s := open(t, cluster)
			w := s.submit(t, "WordCount", "words", nil)
			first := w.acking(t)
			if err := cluster.Swap(t.Context(), c.swap); err != nil {
				t.Fatalf("change %s: %v", c.swap, err)
			}
			client := s.ask(t)
			s.used(t, client, w, 1)
			// A new Nimbus leads only when the session of the old one is over, and knows no names until then.
			w.await(t, "a Nimbus that knows words", func() (free bool, err error) {
				err = client.Get(t.Context(), &free, "name-allowed", w.name)
				return !free, err
			})
			w.goingOn(t, first)
			if pids, err := cluster.JavaWorkers(); err != nil || !slices.Equal(pids, []int{first}) {
				t.Errorf("workers %v (%v), want %d alone", pids, err, first)
			}
			kill(t, first)
			second := w.acking(t, first)
			if _, err := client.Ask(t.Context(), "rebalance", "words", "0", "split=1"); err != nil {
				t.Fatalf("rebalance: %v", err)
			}
			w.gone(t, second)
			third := w.acking(t, first, second)
			if _, err := client.Ask(t.Context(), "kill", "words", "0"); err != nil {
				t.Fatalf("kill: %v", err)
			}
			w.gone(t, third)
			s.used(t, client, w, 0)
		})
	}
}

// used waits until Nimbus says that so many slots are in use.
func (s running) used(t *testing.T, client *harness.Client, w work, slots int) {
	t.Helper()
	w.await(t, fmt.Sprintf("%d slots in use", slots), func() (bool, error) {
		var state struct {
			Supervisors []struct {
				Used int `json:"used"`
			} `json:"supervisors"`
		}
		err := client.Get(t.Context(), &state, "cluster")
		return len(state.Supervisors) == 1 && state.Supervisors[0].Used == slots, err
	})
}
