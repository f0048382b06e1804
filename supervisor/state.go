// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file keeps the keyed state of this machine's tasks.

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/supervisor/localizer"
)

const (
	// stateFolder in the local folder has the journal and the snapshots, droppedFolder below it a file for each topology whose states
	// were dropped at its submit.
	stateFolder   = "state"
	droppedFolder = "dropped"
	// firstStatePause and lastStatePause frame the growing wait until states are kept again after that went wrong.
	firstStatePause = time.Second
	lastStatePause  = time.Minute
	// dropWait is how long a launch waits for states that shall be dropped before it.
	dropWait = 20 * time.Second
	// mostFresh bounds the states whose beginning is still to be looked at.
	mostFresh = 10_000
)

// stateConfig reads where state is kept; the zero value if it is not.
func stateConfig(conf config.Conf, layout localstate.Layout) server.MachineConfig {
	if !conf.Bool(config.GustStateEnabled, true) {
		return server.MachineConfig{}
	}
	dir := filepath.Join(layout.Local, stateFolder)
	return server.MachineConfig{
		Dir: dir, Memory: cmp.Or(conf.String(config.GustStateDir, ""), server.MemoryFolder(dir)),
		MemoryMax: uint64(max(conf.Int(config.GustStateMemoryMaxMb, 0), 0)) << 20,
		Retain:    time.Duration(conf.Int(config.GustStateRetainSecs, 0)) * time.Second,
		Table:     table.Options{Compress: int(conf.Int(config.GustStateCompressMinBytes, 0))},
		Shared:    conf.Bool(config.SupervisorRunWorkerAsUser, false),
	}
}

// withSocket tells workers, and with them their children, where the state server is.
func withSocket(environ []string, cfg server.MachineConfig) []string {
	if cfg.Dir == "" {
		return environ
	}
	const variable = server.SocketVariable + "="
	environ = slices.DeleteFunc(slices.Clone(environ), func(entry string) bool { return strings.HasPrefix(entry, variable) })
	return append(environ, variable+cfg.SocketPath())
}

// states keeps the states of this machine and tells the cluster which they are. It is safe for use by several goroutines.
type states struct {
	cfg     server.MachineConfig // Dir is "" where none are kept
	copies  CopiesConfig
	host    string // by which others reach this machine
	bind    string // address that listeners bind to; "" is all
	cluster ClusterState
	log     *zap.Logger

	mu      sync.Mutex
	machine *server.Machine       // nil: none runs; guarded by mu
	fresh   []stateapi.Definition // began here since the last look; guarded by mu
}

func newStates(cfg Config, cluster ClusterState, log *zap.Logger) *states {
	k := &states{cfg: cfg.State, copies: cfg.Copies, host: cfg.Hostname, bind: cfg.BindHost, cluster: cluster, log: log}
	k.cfg.Opened = k.opened
	return k
}

// run keeps state until ctx ends. A fault is no reason to end workers: those with state wait for it.
func (k *states) run(ctx context.Context, node string) error {
	if k.cfg.Dir == "" {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	keys := make(chan []byte)
	group.Go(func() error {
		var last []byte
		told := false
		err := k.cluster.WatchStateKey(ctx, func(key []byte) { // also when a session begins anew
			if told && (key == nil || bytes.Equal(key, last)) { // a wiped cluster state has none until Nimbus is back
				return
			}
			select {
			case keys <- key:
				last, told = key, true
			case <-ctx.Done():
			}
		})
		if ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) {
			return nil //nolint:nilerr // the end is no fault
		}
		return err
	})
	group.Go(func() error {
		select {
		case key := <-keys:
			return k.keep(ctx, node, key, keys)
		case <-ctx.Done():
			return nil
		}
	})
	return group.Wait()
}

// keep serves states, again and again where that goes wrong. There are no copies before a Nimbus of gust has made the key by which supervisors
// know each other.
func (k *states) keep(ctx context.Context, node string, key []byte, keys <-chan []byte) error {
	for pause := firstStatePause; ; pause = min(2*pause, lastStatePause) {
		began := time.Now()
		serving, stop := context.WithCancel(ctx)
		var newer []byte
		var waiting sync.WaitGroup
		waiting.Go(func() {
			select {
			case newer = <-keys:
				stop()
			case <-serving.Done():
			}
		})
		err := k.serve(serving, node, key)
		stop()
		waiting.Wait()
		if ctx.Err() != nil {
			return err
		}
		if newer != nil {
			key = newer
			continue
		}
		if errors.Is(err, server.ErrVanished) {
			k.log.Warn("rebuilding the files of keyed state; if a logout removed them, set RemoveIPC=no in logind.conf", zap.Error(err))
			pause = firstStatePause
			continue
		}
		if time.Since(began) > lastStatePause {
			pause = firstStatePause
		}
		k.log.Error("keyed state is not kept, tasks with state wait", zap.Error(err), zap.Duration("next_try_in", pause))
		if err := clock.Wait(ctx, pause); err != nil {
			return nil //nolint:nilerr // it was told to stop
		}
	}
}

func (k *states) serve(ctx context.Context, node string, key []byte) error {
	m, err := server.NewMachine(k.cfg, k.log)
	if err != nil {
		return err
	}
	if key == nil && k.wasReplicated() {
		key = []byte(rand.Text()) // no peer knows it, and no record names this machine, so states stay closed
		k.log.Warn("keyed states stay closed until a gust Nimbus leads, because they were replicated and the cluster state has no records of them",
			zap.String("to_run_without_a_gust_nimbus_remove", filepath.Join(k.cfg.Dir, copiesFolder)))
	}
	if key != nil {
		m.SetCopies(k.newCopies(node, key, m))
	}
	k.set(m)
	defer k.set(nil)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return m.Run(ctx) })
	group.Go(func() error {
		select {
		case <-m.Ready():
			k.log.Info("keyed state is kept", zap.String("socket", m.Socket()), zap.String("dir", k.cfg.Dir))
			k.tell(ctx, node, m.Store())
		case <-ctx.Done():
		}
		return nil
	})
	return group.Wait()
}

// wasReplicated reports whether this machine has kept states under a gust Nimbus. Changes without one would pass its replicas by.
func (k *states) wasReplicated() bool {
	_, err := os.Stat(filepath.Join(k.cfg.Dir, copiesFolder))
	return err == nil
}

func (k *states) set(m *server.Machine) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.machine = m
}

func (k *states) get() *server.Machine {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.machine
}

// opened notes states that begin with nothing.
func (k *states) opened(d stateapi.Definition, o shard.Opened) {
	if o.Commit > 0 || o.Prepared {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.fresh) < mostFresh {
		k.fresh = append(k.fresh, d)
	}
}

func (k *states) takeFresh() []stateapi.Definition {
	k.mu.Lock()
	defer k.mu.Unlock()
	fresh := k.fresh
	k.fresh = nil
	return fresh
}

// begin does, before the first worker of a topology starts here, what Nimbus ordered at the submit: to drop the states of components
// that have another number of tasks now. Those of as many may have come here with their tasks.
func (k *states) begin(ctx context.Context, t *localizer.Topology) error {
	drop := t.Conf.Strings(config.GustStateDrop)
	if len(drop) == 0 || k.cfg.Dir == "" {
		return nil
	}
	done := filepath.Join(k.cfg.Dir, droppedFolder, t.ID)
	if _, err := os.Stat(done); err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, dropWait)
	defer cancel()
	m := k.get()
	if m == nil {
		return errors.New("drop states of an earlier submit: keyed state is not kept at the moment")
	}
	select {
	case <-m.Ready():
	case <-ctx.Done():
		return fmt.Errorf("drop states of an earlier submit: %w", ctx.Err())
	}
	name, owner := t.Conf.String(config.TopologyName, ""), t.Conf.String(config.TopologySubmitterUser, "")
	for _, info := range m.Store().Namespaces() {
		if info.Topology != name || info.Owner != owner || !info.Dropped(drop) {
			continue
		}
		if err := m.Store().Remove(ctx, info.Name); err != nil {
			return fmt.Errorf("drop state of task %d of %s: %w", info.Task, info.Component, err)
		}
		k.log.Info("dropped a state, as the topology's submit says", zap.String("topology_id", t.ID), zap.String("component_id", info.Component),
			zap.Int32("task", info.Task), zap.Int32("tasks_then", info.Tasks))
	}
	return k.note(done)
}

// note writes that a topology's states were dropped, and forgets old notes.
func (k *states) note(done string) error {
	if err := os.MkdirAll(filepath.Dir(done), 0o700); err != nil {
		return fmt.Errorf("note that states were dropped: %w", err)
	}
	all, err := os.ReadDir(filepath.Dir(done))
	for _, entry := range all {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > max(k.cfg.Retain, 24*time.Hour) {
			err = os.Remove(filepath.Join(filepath.Dir(done), entry.Name()))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("forget that states were dropped: %w", err)
			}
		}
	}
	if err == nil {
		err = localstate.WriteFile(done, nil, 0o600)
	}
	if err != nil {
		return fmt.Errorf("note that states were dropped: %w", err)
	}
	return nil
}
