// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"go.uber.org/zap/zaptest"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/server"
)

// TestStateOutlivesTheRemovalOfItsFiles removes each kind of file under a running server and its client.
func TestStateOutlivesTheRemovalOfItsFiles(t *testing.T) {
	t.Parallel()
	root, err := os.MkdirTemp("", "state") //nolint:usetesting // the test's name would make the socket's path too long
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(root) //nolint:errcheck // temporary
	cfg := server.MachineConfig{Dir: filepath.Join(root, "disk"), Memory: filepath.Join(root, "memory")}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	serve := func() {
		m, err := server.NewMachine(cfg, zaptest.NewLogger(t))
		if err != nil {
			t.Fatal(err)
		}
		go func() { ended <- m.Run(ctx) }()
		select {
		case <-m.Ready():
		case err := <-ended:
			t.Fatal(err)
		}
	}
	serve()
	name := stateapi.Name{Topology: "words", Component: "count"}
	state, err := client.Open(ctx, client.Config{Socket: cfg.SocketPath()}, stateapi.Definition{Name: name, Tasks: 1, Shards: 4, Encoder: "bytes"})
	if err != nil {
		t.Fatal(err)
	}
	// The memory goes a second time, to show that the disk was written again.
	for round, path := range []string{cfg.SocketPath(), cfg.Memory, cfg.Dir, cfg.Memory, root, cfg.Dir + "/journal-*", cfg.Memory, ""} {
		if err := errors.Join(state.Put([]byte(strconv.Itoa(round)), []byte("kept")), state.CommitNow()); err != nil {
			t.Fatal(err)
		}
		for key := range round + 1 {
			if value, _, err := state.Get(nil, []byte(strconv.Itoa(key))); string(value) != "kept" || err != nil {
				t.Fatalf("round %d: key %d is %q, %v", round, key, value, err)
			}
		}
		if path == "" {
			break
		}
		matches, _ := filepath.Glob(path)
		for _, match := range matches {
			if err := os.RemoveAll(match); err != nil {
				t.Fatal(err)
			}
		}
		if err := <-ended; !errors.Is(err, server.ErrVanished) {
			t.Fatalf("after the removal of %s: %v", path, err)
		}
		serve()
	}
	err = state.Close()
	cancel()
	if err := errors.Join(err, <-ended); err != nil {
		t.Error(err)
	}
}
