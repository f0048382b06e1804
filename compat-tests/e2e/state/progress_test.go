// SPDX-License-Identifier: Apache-2.0

package state

// This file tests that the clients in all languages wait for as long as a recovery advances, and no longer.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// clientWait is how long the clients wait without progress. Each phase of a slowRecovery takes longer.
	clientWait = 4 * time.Second
	slowPhase  = clientWait + time.Second
)

// slowRecovery stands for the replication of a large state. An open blocks while the state is fetched, and changes are refused while it
// is written to disk. The recovery of a state of the component "stalled" stops after its first bytes.
type slowRecovery struct {
	shard.Replicator

	store    *shard.Store
	ready    atomic.Bool
	saving   *shard.Work
	savedAt  time.Time
	refusals atomic.Int32 // how many changes are still to be refused for lack of room
}

func (*slowRecovery) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (r *slowRecovery) Ready(ctx context.Context, d stateapi.Definition) (stateapi.Definition, error) {
	if r.ready.Load() {
		return d, nil
	}
	work := r.store.BeginWork(d.Name, stateapi.PhaseFetching)
	defer work.End()
	work.Advance(5)
	if d.Component == "stalled" {
		<-ctx.Done()
	}
	for began := time.Now(); time.Since(began) < slowPhase; work.Advance(1) {
		if err := clock.Wait(ctx, 50*time.Millisecond); err != nil {
			return d, err
		}
	}
	r.saving = r.store.BeginWork(d.Name, stateapi.PhaseSaving)
	r.savedAt = time.Now().Add(slowPhase)
	r.ready.Store(true)
	return d, nil
}

func (r *slowRecovery) Begin(context.Context, stateapi.Definition, shard.Kind, int64, []byte) ([]byte, error) {
	if r.refusals.Add(-1) >= 0 {
		return nil, stateapi.ErrNoRoom
	}
	if r.ready.Load() && time.Now().Before(r.savedAt) {
		r.saving.Advance(1)
		return nil, stateapi.ErrNotReady
	}
	return nil, nil
}

func (*slowRecovery) Spread(context.Context, stateapi.Definition) error { return nil }

// serveSlowly runs a state server, and returns its socket.
func serveSlowly(t *testing.T, r *slowRecovery) string {
	t.Helper()
	m, err := server.NewMachine(server.MachineConfig{Dir: t.TempDir(), FreeOnStop: true}, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	r.store = m.Store()
	m.SetReplicator(r)
	ended := make(chan error, 1)
	go func() { ended <- m.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	select {
	case <-m.Ready():
	case err := <-ended:
		ended <- err
		t.FailNow()
	}
	return m.Socket()
}

// commitFunc opens a component's state and commits one entry.
type commitFunc func(t *testing.T, socket, component string) error

func commitFromGo(t *testing.T, socket, component string) error {
	t.Helper()
	def := stateapi.Definition{Topology: "slow", Component: component, Tasks: 1, Shards: 32, Encoder: "bytes"}
	s, err := client.Open(t.Context(), client.Config{Socket: socket, Wait: clientWait}, def)
	if err != nil {
		if !errors.Is(err, client.ErrUnreachable) {
			t.Errorf("%v is no ErrAway", err)
		}
		return err
	}
	return errors.Join(s.Put([]byte("k"), []byte("v")), s.CommitNow(), s.Close())
}

func commitFromJava(t *testing.T, socket, component string) error {
	t.Helper()
	d := startDriver(t)
	messageTimeout := int64(clientWait.Seconds()) * 3 / 2
	handle, err := d.open(doOpen, messageTimeout, socket, "slow", "alice", component, "0", "1", "32", "bytes", "in place")
	if err != nil {
		return err
	}
	s := &javaState{d, handle}
	return errors.Join(s.Put([]byte("k"), []byte("v")), s.CommitNow())
}

// commitFromPython also checks that a bolt of storm.py writes to its worker while it waits, because the worker ends a silent child.
func commitFromPython(t *testing.T, socket, component string) error {
	t.Helper()
	const script = `
import sys, types, gust_state
sys.modules["storm"] = types.SimpleNamespace(sendMsgToParent=None, log=lambda text: print("to the worker:", text))
state = gust_state.for_bolt({"topology.name": "slow"}, {"taskid": 1, "task->component": {"1": sys.argv[2]}}, socket=sys.argv[1], wait=float(sys.argv[3]))
state.put("k", "v")
state.commit()
`
	testbed.NeedProgram(t, "python3", "make setup")
	cmd := exec.CommandContext(t.Context(), "python3", "-B", "-c", script, socket, component, fmt.Sprint(clientWait.Seconds()))
	library := filepath.Join("..", "..", "..", "stateapi", "python")
	testbed.Input(library)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+library)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	if strings.Count(string(out), " B fetched") < 2 {
		t.Errorf("the child did not log its progress:\n%s", out)
	}
	return nil
}

func TestClientsWaitWhileARecoveryAdvances(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	for language, commit := range map[string]commitFunc{"Go": commitFromGo, "Java": commitFromJava, "Python": commitFromPython} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			if err := commit(t, serveSlowly(t, &slowRecovery{}), "large"); err != nil {
				t.Errorf("a recovery that advances: %v", err)
			}
			const want = "the state server is running, but the call has made no progress"
			err := commit(t, serveSlowly(t, &slowRecovery{}), "stalled")
			if text := fmt.Sprint(err); !strings.Contains(text, want) || !strings.Contains(text, "5 B fetched") || strings.Contains(text, "is away") {
				t.Errorf("a recovery that has stalled: %v", err)
			}
		})
	}
}

func TestJavaWaitsForRoom(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	r := &slowRecovery{}
	r.ready.Store(true)
	r.refusals.Store(3)
	if err := commitFromJava(t, serveSlowly(t, r), "full"); err != nil {
		t.Error(err)
	}
}
