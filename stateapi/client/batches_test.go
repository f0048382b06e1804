// SPDX-License-Identifier: Apache-2.0

package client_test

// This file tests a BatchState against a server in this process.

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/stateapi/shard"
)

// slowReplica stands for the replication of a state, and can hold back the answer to one change.
type slowReplica struct {
	shard.Replicator

	entered chan struct{}
	armed   chan struct{} // holds a signal if the next change shall wait until its client is gone
}

func (slowReplica) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (slowReplica) Ready(_ context.Context, d stateapi.Definition) (stateapi.Definition, error) {
	return d, nil
}

func (slowReplica) Begin(context.Context, stateapi.Definition, shard.Kind, int64, []byte) ([]byte, error) {
	return nil, nil
}

func (r slowReplica) Spread(ctx context.Context, _ stateapi.Definition) error {
	select {
	case <-r.armed:
		close(r.entered)
		<-ctx.Done()
		return ctx.Err()
	default:
		return nil
	}
}

// batchServer is a server whose every start builds a new arena.
type batchServer struct {
	t       *testing.T
	dir     string
	replica slowReplica
	stop    func()
	remote  bool // clients do not map the table
}

func newBatchServer(t *testing.T) *batchServer {
	t.Helper()
	s := &batchServer{t: t, dir: filepath.Join(t.TempDir(), "state"), replica: slowReplica{entered: make(chan struct{}), armed: make(chan struct{}, 1)}}
	s.start()
	t.Cleanup(func() {
		s.stop()
		s.must(os.RemoveAll(server.MemoryDir(s.dir)))
	})
	return s
}

func (s *batchServer) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *batchServer) start() {
	s.t.Helper()
	m, err := server.NewMachine(server.MachineConfig{Dir: s.dir, NewArena: true}, zap.NewNop())
	s.must(err)
	m.SetReplicator(s.replica)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	s.stop = func() {
		cancel()
		s.must(<-ended)
	}
	select {
	case <-m.Ready():
	case err := <-ended:
		s.t.Fatal(err)
	}
}

func (s *batchServer) open() *client.BatchState {
	s.t.Helper()
	cfg := client.Config{Socket: server.MachineConfig{Dir: s.dir}.SocketPath(), Wait: time.Minute, Remote: s.remote}
	state, err := client.OpenBatches(s.t.Context(), cfg,
		stateapi.Definition{Topology: "flow", Component: "counts", Tasks: 1, Shards: 1, Encoder: stateapi.DataflowEncoder})
	s.must(err)
	s.t.Cleanup(func() { _ = state.Close() })
	return state
}

// expect checks that Get and Each show exactly these entries.
func (s *batchServer) expect(state *client.BatchState, want map[string]string) {
	s.t.Helper()
	for _, key := range []string{"a", "b"} {
		value, found, err := state.Get(nil, []byte(key))
		if _, wanted := want[key]; err != nil || found != wanted || string(value) != want[key] {
			s.t.Fatalf("%s is %q (%t), want %q: %v", key, value, found, want[key], err)
		}
	}
	all := map[string]string{}
	s.must(state.Each(func(key, value []byte) error {
		all[string(key)] = string(value)
		return nil
	}))
	if !maps.Equal(all, want) {
		s.t.Fatalf("the entries are %v, want %v", all, want)
	}
}

func put(key, value string) []byte {
	var b stateapi.Batch
	b.Put([]byte(key), []byte(value))
	return b.Bytes()
}

func TestBatchesShowOnlyWhatIsCommitted(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	state := s.open()
	s.must(state.Prepare(1, put("a", "0"), new(stateapi.Batch).Bytes(), put("a", "1"), put("b", "1")))
	s.must(state.Verify())
	s.expect(state, map[string]string{})
	s.must(state.Commit(1))
	first := map[string]string{"a": "1", "b": "1"}
	s.expect(state, first)

	s.must(state.Prepare(2, put("a", "2")))
	successor := s.open()
	if txid, ok := successor.Prepared(); txid != 2 || !ok {
		t.Errorf("the prepared transaction is %d (%t)", txid, ok)
	}
	if err := state.Verify(); !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("the older session was verified with: %v", err)
	}
	s.must(successor.Rollback())
	if err := successor.Commit(2); !errors.Is(err, stateapi.ErrUnknownPrepare) {
		t.Errorf("a commit after the rollback ended with: %v", err)
	}
	s.expect(successor, first)
}

func TestBatchesOutliveARestartButNotALoss(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	state := s.open()
	s.must(errors.Join(state.Prepare(1, put("a", "1")), state.Commit(1), state.Prepare(2, put("b", "2"))))
	s.stop()
	s.start()
	s.must(state.Commit(2))
	s.expect(state, map[string]string{"a": "1", "b": "2"})

	s.stop()
	s.must(os.RemoveAll(s.dir))
	s.start()
	_, _, err := state.Get(nil, []byte("a"))
	if err == nil || !strings.Contains(err.Error(), "no longer knows this session") {
		t.Errorf("a read of the lost state ended with: %v", err)
	}
	if err := state.Prepare(3, put("a", "3")); err == nil {
		t.Error("the lost state took a prepare")
	}
}

func TestBatchesAreReadBesideAPrepareThatCloseInterrupts(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	state := s.open()
	s.must(errors.Join(state.Prepare(1, put("a", "1")), state.Commit(1)))
	s.replica.armed <- struct{}{}
	prepared := make(chan error, 1)
	go func() { prepared <- state.Prepare(2, put("a", "2")) }()
	<-s.replica.entered
	if value, _, err := state.Get(nil, []byte("a")); err != nil || string(value) != "1" {
		t.Errorf("beside the prepare, the value is %q: %v", value, err)
	}
	s.must(state.Close())
	if err := <-prepared; !errors.Is(err, context.Canceled) {
		t.Errorf("the prepare ended with: %v", err)
	}
}

func TestEachReadsManySegmentsAndLongValuesWithAndWithoutSharedMemory(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	state := s.open()
	want := map[string]string{}
	var batch stateapi.Batch
	for i := range 20000 {
		value := strings.Repeat("v", i%200)
		if i%1000 == 0 {
			value = strings.Repeat(strconv.Itoa(i), 100000)
		}
		want[strconv.Itoa(i)] = value
		batch.Put([]byte(strconv.Itoa(i)), []byte(value))
	}
	s.must(state.Prepare(1, batch.Bytes()))
	s.must(state.Commit(1))
	visits := 0
	s.must(state.Each(func(key, value []byte) error {
		visits++
		if want[string(key)] != string(value) {
			t.Errorf("%s has a wrong value of %d bytes", key, len(value))
		}
		return nil
	}))
	if visits != len(want) {
		t.Errorf("%d visits for %d entries", visits, len(want))
	}
	s.remote = true
	s.expect(s.open(), want)
}
