// SPDX-License-Identifier: Apache-2.0

// Tests of updates, rollbacks and drains in which a machine or the client is lost, and of what returns to a machine.

package nimbus_test

import (
	"context"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// holdAt keeps the next version in a step for as long as the second supervisor lives.
func (u *updated) holdAt(step update.Status) {
	u.supervisors[1].Answer(update.Readiness{Fetching: step == update.Preparing, Previous: step == update.Stopping})
}

// TestAnUpdateOutlivesItsClient uses Storm's submit call, the only one that stays open during the steps.
func TestAnUpdateOutlivesItsClient(t *testing.T) {
	t.Parallel()
	u := startUpdated(t)
	u.holdAt(update.Preparing)
	c := u.Client(t)
	jar := nimbustest.Upload(t, c)
	life, kill := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() {
		ended <- c.SubmitTopology(life, "words", jar, `{"gust.topology.update": true}`, nimbustest.WordCount(1, 2, 2))
	}()
	id := u.await(update.Preparing).ID
	if kill(); <-ended == nil {
		t.Error("the call has returned before the switch")
	}
	u.holdAt(update.Running)
	u.await(update.Running)
	u.expectOnly(id)
}

func TestADrainSurvivesTheLossOfEitherMachine(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{"source", "target"} {
		t.Run(lost, func(t *testing.T) {
			t.Parallel()
			s := spread{Site: nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.NimbusMonitorFreqSecs: int64(1)}}), t: t}
			all := map[string]*nimbustest.Supervisor{"source": s.Supervisor(t, "source", 6700)}
			id := nimbustest.Submit(t, s.Client(t), "wc", config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
			nimbustest.Until(t, "the topology runs", func() bool { return all["source"].Executors(id) > 0 })
			target := s.Supervisor(t, "target", 6701)
			target.Stop()
			all["target"], target.MaxFrame = target, 1<<20 // As a gust supervisor that never gets ready, it holds the migration up.
			target.Restart(t)
			s.CrashNimbus()
			s.StartNimbus(t, nil)
			nimbustest.Until(t, "the drain is accepted", func() bool { return errorOf(s.drain(machines.Request{Host: "source"})) == nil })
			nimbustest.Until(t, "a migration is announced", func() bool {
				a, err := s.State.PendingMigration(t.Context())
				return err == nil && a.ID != ""
			})
			all[lost].Stop()
			if s.awaitEvent(cluster.MoveGivenUp, ""); lost == "source" {
				s.awaitDrain("the machine is empty", func(d machines.Drain) bool { return d.Workers == 0 })
				nimbustest.Until(t, "the target has the worker", func() bool { return target.Executors(id) > 0 })
				return
			}
			s.awaitDrain("the drain says that it is stuck", func(d machines.Drain) bool { return d.Stuck && !d.Done })
			if all["source"].Executors(id) == 0 {
				t.Error("the worker has left, although it had nowhere to go")
			}
		})
	}
}

func TestAnIdleSupervisorIsRefilled(t *testing.T) {
	t.Parallel()
	s := spread{t: t, Site: nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{
		config.NimbusMonitorFreqSecs: int64(1), config.NimbusEvenRebalanceIdleSupervisorEnabled: true, config.NimbusEvenRebalanceIdleSupervisorMinStableRounds: int64(0),
	}})}
	first := s.Supervisor(t, "a", 1, 2)
	conf := config.Conf{config.TopologyWorkers: int64(2), config.TopologyAckerExecutors: int64(0)}
	s.id = nimbustest.Submit(t, s.Client(t), "wc", conf, nimbustest.WordCount(1, 1, 2))
	nimbustest.Until(t, "the topology runs", func() bool { return first.Executors(s.id) == 4 })
	s.Supervisor(t, "b", 1, 2)
	nimbustest.Until(t, "the worker on the highest port has moved", func() bool { return s.slots() == "a1 b1 a1 b1" })
}
