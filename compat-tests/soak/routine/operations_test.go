// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the operations: what operators do, and the loss of workers and machines.

package routine

import (
	"slices"
	"strconv"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
)

// harm says what an operation does to workers.
type harm int

const (
	// keepsWorkers leaves all workers running.
	keepsWorkers harm = iota
	// pausesSpouts replaces workers after the pending tuples have finished.
	pausesSpouts
	// losesTuples replaces workers whatever they hold.
	losesTuples
)

// operation is applied to a running application or to the cluster. If it returns a function, that undoes it once the results have settled.
type operation struct {
	name  string
	harm  harm
	apply func(s *soak, target *running) (undo func())
}

// operations returns each operation once. The last machine and the Nimbus of the region are never restarted, so that a leak adds up.
func operations() []operation {
	return []operation{
		{"an update", pausesSpouts, (*soak).update},
		{"a rollback", pausesSpouts, (*soak).rollBack},
		{"a rebalance", losesTuples, (*soak).rebalance},
		{"a drain", pausesSpouts, (*soak).drain},
		{"a restart of ZooKeeper", keepsWorkers, restartAtHome(gustcluster.ZooKeeper)},
		{"a restart of Nimbus", keepsWorkers, restartAtHome(gustcluster.Nimbus)},
		{"a restart of the UI", keepsWorkers, restartAtHome(gustcluster.UI)},
		{"a restart of a supervisor", keepsWorkers, (*soak).restartSupervisor},
		{"a restart of the gateways", keepsWorkers, (*soak).restartGateways},
		{"a killed worker", losesTuples, (*soak).killWorker},
		{"a lost machine", losesTuples, (*soak).loseMachine},
	}
}

func (s *soak) update(target *running) func() {
	target.update()
	return nil
}

func (s *soak) rollBack(target *running) func() {
	target.update()
	s.command("rollback", target.name())
	return nil
}

// rebalance takes a worker away, or gives it back.
func (s *soak) rebalance(target *running) func() {
	target.rebalances++
	args := []string{"storm", "rebalance", target.name(), "-w", "5"}
	if target.workers() > 1 {
		args = append(args, "-n", strconv.Itoa(target.workers()-target.rebalances%2))
	}
	s.command(args...)
	s.await("the end of the rebalance", func() (bool, error) {
		status, err := s.status(target.name())
		return status == "ACTIVE", err
	})
	return nil
}

func (s *soak) drain(target *running) func() {
	host := netns.Name(s.anyWorker(target).Supervisor)
	s.command("drain", host)
	return func() { s.command("drain", host, "--undo") }
}

func restartAtHome(daemon string) func(*soak, *running) func() {
	return func(s *soak, _ *running) func() {
		s.restart(s.home, daemon)
		return nil
	}
}

func (s *soak) restartSupervisor(*running) func() {
	s.restart(s.home, s.anyMortalMachine())
	return nil
}

func (s *soak) restartGateways(*running) func() {
	s.restart(s.region, gustcluster.Gateway)
	s.restart(s.home, gustcluster.Gateway)
	return nil
}

func (s *soak) restart(site *gustcluster.Site, daemon string) {
	site.Daemon(daemon).Stop()
	testbed.Must(s.t, site.StartDaemon(s.t.Context(), daemon))
}

func (s *soak) killWorker(target *running) func() {
	s.crashed = time.Now()
	testbed.Must(s.t, s.anyWorker(target).Kill())
	return nil
}

// loseMachine takes the machine off the network first, so that its peers see no connection close.
func (s *soak) loseMachine(*running) func() {
	s.crashed = time.Now()
	machine := s.anyMortalMachine()
	plug := s.network.Unplug(machine)
	s.network.DropOrphans(machine)
	testbed.Must(s.t, s.home.Kill(machine))
	workers, err := s.home.Workers()
	testbed.Must(s.t, err)
	for _, w := range workers {
		if w.Supervisor == machine {
			testbed.Must(s.t, w.Kill())
		}
	}
	return func() {
		plug()
		testbed.Must(s.t, s.home.StartDaemon(s.t.Context(), machine))
	}
}

func (s *soak) anyMortalMachine() string { return machines()[s.random.IntN(len(machines())-1)] }

// anyWorker returns one of an application's workers in its home.
func (s *soak) anyWorker(target *running) gustcluster.Worker {
	id, err := s.home.TopologyID(s.t.Context(), target.name())
	testbed.Must(s.t, err)
	var workers []gustcluster.Worker
	s.await("a worker of "+target.name(), func() (bool, error) {
		workers, err = s.home.WorkersOf(id)
		return len(workers) > 0, err
	})
	slices.SortFunc(workers, func(a, b gustcluster.Worker) int { return a.Port - b.Port })
	// One number is drawn however many workers there are, so that a seed repeats the later operations.
	return workers[int(s.random.Float64()*float64(len(workers)))]
}
