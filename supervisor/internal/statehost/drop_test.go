// SPDX-License-Identifier: Apache-2.0

// This file tests which states a new submit drops.

package statehost

import (
	"context"
	"os"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/server"
)

// TestDropSparesStatesThatCameWithTheirTasks starts a topology on a machine that already has states of its new tasks, recovered
// from a lost supervisor.
func TestDropSparesStatesThatCameWithTheirTasks(t *testing.T) {
	t.Parallel()
	memory, err := os.MkdirTemp("/dev/shm", "gust-drop-") //nolint:usetesting // memory
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(memory) })
	cfg := server.MachineConfig{Dir: t.TempDir(), Memory: memory}
	m, err := server.NewMachine(cfg, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	select {
	case <-m.Ready():
	case err := <-ended:
		t.Fatal(err)
	}
	for task, tasks := range []int32{4, 6} {
		name := stateapi.Name{Topology: "words", Owner: "ann", Component: "count", Task: int32(task)}
		if _, err := m.Store().Open(ctx, stateapi.Definition{Name: name, Tasks: tasks}, 0); err != nil {
			t.Fatal(err)
		}
	}
	h := &Host{cfg: Config{Server: cfg}, machine: m, log: zap.NewNop()}
	conf := config.Conf{config.TopologyName: "words", config.TopologySubmitterUser: "ann", config.GustStateDrop: []any{"count=6"}}
	if err := h.DropObsolete(ctx, "words-2-1", conf); err != nil {
		t.Fatal(err)
	}
	if left := m.Store().Namespaces(); len(left) != 1 || left[0].Tasks != 6 {
		t.Errorf("left: %+v", left)
	}
}
