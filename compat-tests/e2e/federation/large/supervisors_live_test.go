// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starves the 24 supervisors of one site, and checks that Nimbus does not add to their load.

package large

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	supervisors = 24
	workers     = 12
	// The supervisors take turns in groups, so each is silent for longer than the detection timeout of 5 s.
	groups = 8
	turn   = time.Second
)

// starve lets only one group of daemons run at a time, until stop is called. rounds gets a value whenever all have had a turn.
func starve(t *testing.T, daemons []*gustcluster.Daemon) (rounds <-chan struct{}, stop func()) {
	t.Helper()
	ended := make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for step := 1; clock.Wait(ctx, turn) == nil; step++ {
			for i, d := range daemons {
				if i%groups == step%groups {
					d.Signal(syscall.SIGCONT)
				} else {
					d.Signal(syscall.SIGSTOP)
				}
			}
			if step%groups == 0 && len(ended) == 0 {
				ended <- struct{}{}
			}
		}
		for _, d := range daemons {
			d.Signal(syscall.SIGCONT)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return ended, stop
}

// reactions counts Nimbus's events since a time, by kind.
func reactions(t *testing.T, state *cluster.State, since time.Time) map[cluster.EventKind]int {
	t.Helper()
	events, err := state.Events(t.Context())
	testbed.Must(t, err)
	count := map[cluster.EventKind]int{}
	for _, e := range events {
		if e.Time >= since.UnixMilli() {
			count[e.Kind]++
		}
	}
	return count
}

func TestStarvedSupervisorsKeepTheirWork(t *testing.T) {
	program := buildProgram(t)
	gustcluster.Need(t, testbed.JVMBudget) // The test decides who is starved.
	var names []string
	for i := range supervisors {
		names = append(names, fmt.Sprint("127.0.0.", 2+i))
	}
	c := rig.Start(t, rig.Options{Supervisors: names})
	state, err := c.State(t.Context())
	testbed.Must(t, err)
	defer state.Close()
	var daemons []*gustcluster.Daemon
	for _, name := range names {
		daemons = append(daemons, c.Daemon(name))
	}

	// A running worker answers Nimbus's probes, so a starved supervisor counts as lost only while it launches its workers.
	rounds, stop := starve(t, daemons)
	<-rounds
	job := submitIDs(t, c.Site, program, workers, fmt.Sprint("topology.workers=", workers))
	<-rounds
	<-rounds
	settled := time.Now()
	for range 3 {
		<-rounds
	}
	late := reactions(t, state, settled)
	t.Logf("the events are %v, and those of the last three rounds %v", reactions(t, state, time.Time{}), late)
	if late[cluster.SupervisorLost]+late[cluster.ExecutorsMoved] > 0 {
		t.Error("Nimbus still takes work from the starved supervisors")
	}
	stop()
	job.expectWhole()

	t.Log("a machine that is really lost is still replaced")
	c.AwaitReplicas()
	c.Lose(c.WorkersNamed("ids")[0].Supervisor)
	job.expectWhole()
}
