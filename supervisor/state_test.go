// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/supervisor/localizer"
)

func TestStateIsKeptAsTheConfSays(t *testing.T) {
	t.Parallel()
	layout := localstate.Layout{Local: "/var/storm"}
	conf, err := config.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	want := server.MachineConfig{
		Dir: "/var/storm/state", Memory: server.MemoryFolder("/var/storm/state"), Retain: 7 * 24 * time.Hour,
	}
	if diff := cmp.Diff(want, stateConfig(conf, layout)); diff != "" {
		t.Fatal(diff)
	}
	conf[config.GustStateDir], conf[config.GustStateMemoryMaxMb], conf[config.GustStateRetainSecs] = "/mem", int64(5), int64(60)
	want = server.MachineConfig{Dir: "/var/storm/state", Memory: "/mem", MemoryMax: 5 << 20, Retain: time.Minute}
	conf[config.GustStateCompressMinBytes], want.Table.Compress = int64(500), 500
	if diff := cmp.Diff(want, stateConfig(conf, layout)); diff != "" {
		t.Fatal(diff)
	}
	environ := []string{"A=b", "GUST_STATE_SOCKET=/other", "C=d"}
	got := withSocket(environ, want)
	if diff := cmp.Diff([]string{"A=b", "C=d", "GUST_STATE_SOCKET=" + filepath.Join("/mem", "state.sock")}, got); diff != "" {
		t.Fatal(diff)
	}
	conf[config.GustStateEnabled] = false
	none := stateConfig(conf, layout)
	if diff := cmp.Diff(server.MachineConfig{}, none); diff != "" {
		t.Fatal(diff)
	}
	if diff := cmp.Diff(environ, withSocket(environ, none)); diff != "" {
		t.Fatal(diff)
	}
}

// TestDropSparesStatesThatCameWithTheirTasks begins a topology where states of its new tasks are already, come from a supervisor that was lost.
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
		name := stateapi.Name{Topology: "words", Owner: "ann", Component: "count", Task: int32(task)} //nolint:gosec // small
		if _, err := m.Store().Open(ctx, stateapi.Definition{Name: name, Tasks: tasks}, 0); err != nil {
			t.Fatal(err)
		}
	}
	k := &states{cfg: cfg, machine: m, log: zap.NewNop()}
	conf := config.Conf{config.TopologyName: "words", config.TopologySubmitterUser: "ann", config.GustStateDrop: []any{"count=6"}}
	if err := k.begin(ctx, &localizer.Topology{ID: "words-2-1", Conf: conf}); err != nil {
		t.Fatal(err)
	}
	if left := m.Store().Namespaces(); len(left) != 1 || left[0].Tasks != 6 {
		t.Errorf("left: %+v", left)
	}
}
