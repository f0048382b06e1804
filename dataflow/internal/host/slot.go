// SPDX-License-Identifier: Apache-2.0

package host

// This file runs the tasks of one slot as the engine of a Go worker.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/mesh"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/worker"
)

// slot is a worker.Engine.
type slot struct {
	inert

	setup  worker.Setup
	layout *layout
	self   engine.Worker
	engine *engine.Engine
	mesh   *mesh.Mesh
	edges  *mesh.Edges
	log    *zap.Logger

	mu        sync.Mutex // guards the fields below
	executors []worker.Executor
	meters    *meters
	gauges    *gauges
	open      map[worker.Executor]bool // the tasks whose states are open
}

// NewEngine is a worker.Factory. If the slot cannot run its tasks, the engine reports why as their error and then waits, because a new
// process would fare no better.
func (j *Job) NewEngine(setup worker.Setup) (worker.Engine, error) {
	s, err := j.newSlot(setup)
	if err != nil {
		return &broken{setup: setup, err: err}, nil //nolint:nilerr // Run reports it
	}
	return s, nil
}

func (j *Job) newSlot(setup worker.Setup) (*slot, error) {
	if err := j.CheckForCluster(); err != nil {
		return nil, err
	}
	l, err := newLayout(j.Graph, &setup)
	if err != nil {
		return nil, err
	}
	socket := os.Getenv(client.SocketVariable)
	if socket == "" {
		return nil, fmt.Errorf("a dataflow needs keyed state, but %s is false on this worker's supervisor", config.GustStateEnabled)
	}
	guard, err := workerauth.New(setup.Conf)
	if err != nil {
		return nil, err
	}
	s := &slot{
		setup: setup, layout: l, self: slotName(setup.Node, setup.Port), log: setup.Log.Named("dataflow"),
		executors: setup.Executors, meters: newMeters(l, setup.Conf), gauges: newGauges(l, time.Now()), open: map[worker.Executor]bool{},
	}
	s.edges = mesh.NewEdges(setup.TopologyID, guard)
	s.mesh = mesh.New(mesh.Config{Job: fmt.Sprintf("%s/%d", setup.TopologyID, l.replica), Self: s.self, Guard: guard, Edges: s.edges, Log: s.log})
	name := setup.Conf.String(config.TopologyName, j.Graph.Name)
	here := ambient.Worker{Topology: setup.TopologyID, Conf: setup.Conf, Resources: setup.Resources, Pids: setup.Pids, KillWait: setup.KillGrace}
	here.Home, here.Load = setup.Conf.String(topology.IdentityKey, ""), setup.Conf.String(topology.LoadKey, "")
	here.Origin = cmp.Or(here.Home, clusterOrigin(setup.TopologyID, setup.Conf))
	g := ambient.Surround(crossing.Connect(l.tapped(l.graph, setup.Taps), s.edges), here, s.report)
	for _, operator := range setup.Conf.Strings(topology.RemovedKey) { // An update or a rollback may have added some.
		if !slices.Contains(g.Removed, operator) {
			g.Removed = append(slices.Clip(g.Removed), operator)
		}
	}
	s.engine = engine.New(engine.Config{
		Graph: g, Name: name, Replica: l.replica, Self: s.self, Incarnation: rand.Uint64(),
		Network: s.mesh, Retry: true, Report: s.report, Log: s.log,
		Stores: trackedStores{slot: s, Stores: &stores{
			graph: l.graph, socket: socket, name: name, owner: setup.Conf.String(config.TopologySubmitterUser, ""), replica: l.replica, log: s.log,
		}},
	})
	s.engine.SetActive(false)
	return s, nil
}

// report makes an error known as that of a stage's component.
func (s *slot) report(stage, task int, err error) {
	s.setup.Report(s.layout.component(stage), s.layout.first[stage]+int32(task), err)
}

// Run runs the tasks until ctx ends, and then takes a last checkpoint if the other workers and the time allow it.
func (s *slot) Run(ctx context.Context) error {
	listener, err := s.setup.Listen(ctx)
	if err != nil {
		return err
	}
	defer s.edges.Wait()
	var linking sync.WaitGroup
	defer linking.Wait()
	linked, unlink := context.WithCancel(context.WithoutCancel(ctx))
	defer unlink()
	linking.Go(func() { s.mesh.Run(linked, listener, s.engine) })
	// The worker is ended by force after supervisor.worker.shutdown.sleep.secs, and needs a part of that to close the operators.
	grace := s.setup.TimeToEnd() * 2 / 3
	err = runUntil(ctx, s.engine, grace)
	if errors.Is(err, errNoLastCheckpoint) {
		s.log.Warn("stopped without a last checkpoint; the records since the previous one will be read again", zap.Duration("waited", grace))
		return nil
	}
	return err
}

var errNoLastCheckpoint = errors.New("it was not committed in time")

// runUntil runs an engine, and stops it gracefully when ctx ends. It interrupts the engine if that takes longer than grace.
func runUntil(ctx context.Context, e *engine.Engine, grace time.Duration) error {
	running, interrupt := context.WithCancelCause(context.WithoutCancel(ctx))
	defer interrupt(nil)
	defer context.AfterFunc(ctx, func() {
		e.Stop()
		if clock.Wait(running, grace) == nil {
			interrupt(errNoLastCheckpoint)
		}
	})()
	return e.Run(running)
}

func (s *slot) SetActive(active bool) { s.engine.SetActive(active) }

func (s *slot) SetPeers(peers map[int32]worker.Peer) {
	s.mu.Lock()
	executors := s.executors
	s.mu.Unlock()
	if err := s.place(executors, peers); err != nil {
		s.log.Error("cannot follow the assignment", zap.Error(err))
	}
}

// Follow moves tasks at a checkpoint, without a restart.
func (s *slot) Follow(executors []worker.Executor, peers map[int32]worker.Peer) error {
	if err := s.layout.check(executors); err != nil {
		return err
	}
	if err := s.place(executors, peers); err != nil {
		return err
	}
	s.mu.Lock()
	s.executors = executors
	s.mu.Unlock()
	s.setup.Moved()
	return nil
}

// place passes an assignment on. One that leaves tasks without a worker changes nothing, since the job cannot run under it.
func (s *slot) place(executors []worker.Executor, peers map[int32]worker.Peer) error {
	s.edges.SetGateways(s.layout.gateways(s.setup.Tasks, peers))
	placement, addrs, complete := s.layout.place(s.self, executors, peers)
	if !complete {
		s.log.Warn("some tasks of the dataflow have no worker; waiting for a complete assignment")
		return nil
	}
	s.mesh.SetPeers(addrs)
	return s.engine.SetPlacement(placement)
}

func (s *slot) Stats() map[worker.Executor]*storm.ExecutorStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.meters.render(slices.Concat(s.executors, s.leaving()), s.engine.Stats().Tasks, time.Now())
}

// inert has the methods of worker.Engine for which a dataflow has no use.
type inert struct{}

func (inert) SetCredentials(map[string]string) {}
func (inert) SetDebug(map[string]float64)      {}

// Connected does not make the worker wait, because the engine itself starts no task before all workers are there.
func (inert) Connected() <-chan struct{} {
	closed := make(chan struct{})
	close(closed)
	return closed
}

// broken is the worker.Engine of a slot that cannot run its tasks.
type broken struct {
	inert

	setup worker.Setup
	err   error
}

func (b *broken) Run(ctx context.Context) error {
	task := b.setup.Executors[0][0]
	b.setup.Report(b.setup.Tasks[task-1], task, b.err)
	<-ctx.Done()
	return nil
}

func (b *broken) Follow([]worker.Executor, map[int32]worker.Peer) error { return b.err }
func (*broken) SetActive(bool)                                          {}
func (*broken) SetPeers(map[int32]worker.Peer)                          {}
func (*broken) Stats() map[worker.Executor]*storm.ExecutorStats         { return nil }
