// SPDX-License-Identifier: Apache-2.0

// This file lets the clients in Go, Java and Python use a state while its shards arrive, and map its table afterwards.

package state

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	loadingKeys   = 64
	loadingShards = 4
)

func loadingState() stateapi.Definition {
	return stateapi.Definition{Topology: "loading", Component: "count", Tasks: 1, Shards: loadingShards, Encoder: "bytes"}
}

// zeros is a source in which every key of the test has the value 0.
type zeros struct{}

func (zeros) LookUp(_ context.Context, _ int, keys [][]byte) ([]shard.Value, error) {
	if string(keys[0]) == statettl.Key {
		return []shard.Value{{}}, nil
	}
	return []shard.Value{{Bytes: []byte("0"), Found: true}}, nil
}

// heldLoad is a state server whose only state is being loaded.
type heldLoad struct {
	t      *testing.T
	socket string
	load   *shard.Load
	stop   func()
}

func holdLoad(t *testing.T) *heldLoad {
	t.Helper()
	return holdLoadFrom(t, zeros{})
}

func holdLoadFrom(t *testing.T, source shard.Source) *heldLoad {
	t.Helper()
	memory, err := os.MkdirTemp("/dev/shm", "gust-loading-") //nolint:usetesting // memory
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(memory) })
	m, err := server.NewMachine(server.MachineConfig{Dir: t.TempDir(), Memory: memory}, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := m.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	h := &heldLoad{t: t, socket: m.Socket(), stop: func() {
		cancel()
		<-ended
	}}
	t.Cleanup(h.stop)
	select {
	case <-m.Ready():
	case <-ended:
		t.FailNow()
	}
	a, err := m.Store().BeginAdoption(loadingState())
	h.must(err)
	h.load = a.BeginLoad(source)
	h.must(a.Finish(ctx, shard.Finish{Commit: 1 << 32}))
	return h
}

func (h *heldLoad) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// run calls count before and after each shard, and then without a server, when only the mapped table can answer. count must add 1 to
// every key if it is to commit, and return an error unless each had the given value.
func (h *heldLoad) run(count func(had int, commit bool) error) {
	h.t.Helper()
	const rounds = loadingShards + 2
	for round := range rounds {
		h.must(count(round, true))
		if round >= loadingShards {
			continue
		}
		var batch stateapi.Batch
		for i := range loadingKeys {
			if key := fmt.Append(nil, i); segment.Hash(key)>>62 == uint64(round) {
				batch.Put(key, []byte("0"))
			}
		}
		h.must(errors.Join(h.load.Apply(round, batch.Bytes()), h.load.Arrived(round)))
	}
	h.stop()
	h.must(count(rounds, false))
}

func countIn(s stateapi.State) func(int, bool) error {
	return func(had int, commit bool) error {
		for i := range loadingKeys {
			key := fmt.Append(nil, i)
			if value, _, err := s.Get(nil, key); err != nil || string(value) != strconv.Itoa(had) {
				return fmt.Errorf("key %d is %q, want %d: %w", i, value, had, err)
			}
			if err := s.Put(key, fmt.Append(nil, had+1)); err != nil {
				return err
			}
		}
		if !commit {
			return nil
		}
		return s.CommitNow()
	}
}

func TestGoUsesAStateWhileItLoads(t *testing.T) {
	t.Parallel()
	h := holdLoad(t)
	s, err := client.Open(t.Context(), client.Config{Socket: h.socket}, loadingState())
	h.must(err)
	h.run(countIn(s))
	h.must(s.Close())
}

// echo is a source in which every key of the test is its own value. It counts its round trips.
type echo struct{ trips atomic.Int32 }

func (e *echo) LookUp(_ context.Context, _ int, keys [][]byte) (values []shard.Value, _ error) {
	e.trips.Add(1)
	for _, key := range keys {
		values = append(values, shard.Value{Bytes: slices.Clone(key), Found: string(key) != statettl.Key})
	}
	return values, nil
}

func TestKeysThatAreReadAheadTakeOneRoundTripForEachShard(t *testing.T) {
	t.Parallel()
	var source echo
	h := holdLoadFrom(t, &source)
	s, err := client.OpenBatches(t.Context(), client.Config{Socket: h.socket}, loadingState())
	h.must(err)
	var keys [][]byte
	for i := range loadingKeys {
		keys = append(keys, fmt.Append(nil, i))
	}
	before := source.trips.Load()
	h.must(s.ReadAhead(slices.Values(keys)))
	for _, key := range keys {
		if value, _, err := s.Get(nil, key); err != nil || string(value) != string(key) {
			t.Errorf("the key %s has the value %q: %v", key, value, err)
		}
	}
	if trips := source.trips.Load() - before; trips != loadingShards {
		t.Errorf("%d keys in %d shards took %d round trips", loadingKeys, loadingShards, trips)
	}
	var batch stateapi.Batch
	batch.Delete(keys[0])
	h.must(errors.Join(s.Prepare(1, batch.Bytes()), s.Commit(1)))
	for _, when := range []string{"before", "after"} {
		if _, found, err := s.Get(nil, keys[0]); found || err != nil {
			t.Errorf("a key that was read ahead %s its deletion is still there: %v", when, err)
		}
		h.must(s.ReadAhead(slices.Values(keys)))
	}
	h.must(s.Close())
}

func TestJavaUsesAStateWhileItLoads(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	h := holdLoad(t)
	d := startDriver(t)
	handle, err := d.open(doOpen, 30, h.socket, "loading", "", "count", "0", "1", strconv.Itoa(loadingShards), "bytes", "in place")
	h.must(err)
	h.run(countIn(&javaState{d, handle}))
}

func TestPythonUsesAStateWhileItLoads(t *testing.T) {
	t.Parallel()
	const script = `
import sys, gust_state
state = gust_state.open_state("loading", "", "count", 0, 1, gust_state.Bytes(), socket=sys.argv[1], shards=4, in_place=True)
for line in sys.stdin:
    had, commit = line.split()
    for key in (b"%d" % i for i in range(64)):
        assert state.get(key) == had.encode(), (key, state.get(key), had)
        state.put(key, b"%d" % (int(had) + 1))
    if commit == "true":
        state.commit()
    print("done", flush=True)
`
	testbed.NeedProgram(t, "python3", "make setup")
	h := holdLoad(t)
	library := filepath.Join("..", "..", "..", "stateapi", "python")
	testbed.Input(library)
	cmd := exec.CommandContext(t.Context(), "python3", "-B", "-c", script, h.socket)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+library)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	in, err := cmd.StdinPipe()
	h.must(err)
	out, err := cmd.StdoutPipe()
	h.must(errors.Join(err, cmd.Start()))
	answers := bufio.NewScanner(out)
	h.run(func(had int, commit bool) error {
		if _, err := fmt.Fprintln(in, had, commit); err != nil || !answers.Scan() {
			return fmt.Errorf("%w: %s", cmd.Wait(), &complaints)
		}
		return nil
	})
	h.must(errors.Join(in.Close(), cmd.Wait()))
}
