// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares every word's count with the topic's after planned operations and after faults.

//testrun:divide

package kafka

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkawords"
)

func TestCountsAreExactAfterTenPlannedOperations(t *testing.T) {
	w := startWords(t)
	stop := w.feed()
	w.step("submit", func() { w.submit(twoWorkers, earliest) })
	w.step("update", func() { w.submit(twoWorkers, earliest) })
	w.step("drain", w.drainAWorker)
	w.step("update-to-latest", func() { w.submit(twoWorkers, latest, "words.spouts=3") })
	w.step("rollback", func() { w.gust("rollback", w.Name) })
	w.step("rolling-restart", w.restartSupervisors)
	w.step("rebalance-to-one", func() { w.rebalance(1) })
	w.step("drain-of-the-only-worker", w.drainAWorker)
	w.step("rebalance-to-two", func() { w.rebalance(2) })
	w.step("kill-and-submit", func() {
		w.kill()
		if said := w.submit(twoWorkers, earliest); !strings.Contains(said, "continues from its group's offsets") {
			t.Errorf("the submit does not say that the spout continues: %s", said)
		}
	})
	w.step("update-that-fixes-a-record", func() {
		w.passPoison()
		w.submit(twoWorkers, "words.fixed=yes")
	})
	testbed.Must(t, stop())
	w.expectExact()
}

// passPoison writes a record that keeps failing, and waits until later records of its partition are counted.
func (w *words) passPoison() {
	w.t.Helper()
	testbed.Must(w.t, w.Write(w.ctx, "poison"), w.Write(w.ctx, "successor"))
	w.await("the successor of the failing record", func() bool {
		samples, err := w.Samples(w.ctx)
		testbed.Must(w.t, err)
		return samples[0].Counts["successor"]+samples[1].Counts["successor"] > 0
	})
}

func TestKeyValueStateIsExactAfterPlannedOperations(t *testing.T) {
	w := startWords(t)
	stop := w.feed()
	submit := func() { w.submit(twoWorkers, earliest, "words.stateful=yes") }
	w.step("submit", submit)
	w.step("update", submit)
	w.step("rolling-restart", w.restartSupervisors)
	w.step("rebalance", func() { w.rebalance(1) })
	testbed.Must(t, stop())
	w.expectExact()
}

// TestASubmitIgnoresOffsetsThatAreOlderThanItsState leaves the group with the offsets of a removed state. The second submit creates an
// empty state, and does not touch those offsets, because its spout's port is closed.
func TestASubmitIgnoresOffsetsThatAreOlderThanItsState(t *testing.T) {
	w := startWords(t)
	testbed.Must(t, w.Fill(w.ctx, 100))
	w.step("first", func() { w.submit(earliest) })
	w.kill()
	w.gust("state", "rm", w.Name, "--all-machines")
	closed, err := testbed.Ports(1)
	testbed.Must(t, err)
	w.submit(earliest, fmt.Sprint("words.brokers=127.0.0.1:", closed[0]))
	_, err = w.Samples(w.ctx)
	testbed.Must(t, err)
	w.kill()
	testbed.Must(t, w.Fill(w.ctx, 100))
	w.step("third", func() {
		if said := w.submit(earliest, fmt.Sprint("words.brokers=", w.Broker.Plain, ",127.0.0.1:", closed[0])); !strings.Contains(said, "even with the strategy EARLIEST") {
			t.Errorf("the submit has not found the empty state: %s", said)
		}
	})
	w.expectExact()
}

func TestFaultsLoseNothing(t *testing.T) {
	w := startWords(t)
	stop := w.feed()
	w.step("submit", func() { w.submit(twoWorkers, earliest) })
	w.step("crash", func() { testbed.Must(t, w.workers()[0].Kill()) })
	w.step("nimbus", w.killNimbusInAPause)
	testbed.Must(t, stop())
	w.step("broker", w.updateWithoutTheBroker)
	wrong := w.compare()
	t.Logf("at %d words a second, the errors are %+v", kafkawords.Rate*kafkawords.WordsPerRecord, wrong)
	for phase, found := range wrong {
		if found.Lost > 0 {
			t.Errorf("%d words of the phase %s are lost", found.Lost, phase)
		}
	}
	// Without input, the update's command returns while Nimbus still waits for the first tuple.
	testbed.Must(t, w.Write(w.ctx, "more"))
	w.await("the update to be healthy", func() bool { return !strings.Contains(w.gust("history", w.Name), " starting ") })
	w.submit("words.guarantee=NO_GUARANTEE", "words.released=yes")
	w.awaitOutput("counts twice, because its processing guarantee is not AT_LEAST_ONCE", "explain", w.Name, "--no-fields")
	w.awaitOutput("state-inexact", "topology", w.Name, "--json")
}

// hold keeps a tuple pending until release is called.
func (w *words) hold() (release func()) {
	w.t.Helper()
	held := filepath.Join(w.Out, "held")
	testbed.Must(w.t, w.Write(w.ctx, "hold"))
	w.await("the bolt to hold a tuple", func() bool {
		_, err := os.Stat(held)
		return err == nil
	})
	return func() { testbed.Must(w.t, os.Remove(held)) }
}

func (w *words) killNimbusInAPause() {
	w.t.Helper()
	id, err := w.site.TopologyID(w.ctx, w.Name)
	testbed.Must(w.t, err)
	state, err := w.site.State(w.ctx)
	testbed.Must(w.t, err)
	paused := func() bool {
		base, err := state.Storm(w.ctx, id)
		testbed.Must(w.t, err)
		return cluster.HasSpoutPause(base)
	}
	supervisor := w.idOf(w.workers()[0].Supervisor)
	w.gust("drain", supervisor, "--no-wait")
	w.await("the pause", paused)
	testbed.Must(w.t, w.site.Kill(gustcluster.Nimbus))
	if !paused() {
		w.t.Log("the pause had ended before Nimbus was killed")
	}
	testbed.Must(w.t, w.site.StartDaemon(w.ctx, gustcluster.Nimbus))
	w.await("the end of the pause", func() bool { return !paused() })
	w.gust("drain", supervisor)
	w.gust("drain", supervisor, "--undo")
}

// updateWithoutTheBroker lets a tuple finish after the broker has died. The update's drain ends only if its ack reaches the spout.
func (w *words) updateWithoutTheBroker() {
	w.t.Helper()
	testbed.Must(w.t, w.AwaitCommitted(w.ctx))
	release := w.hold()
	w.Broker.Kill()
	release()
	updated := make(chan error, 1)
	go func() {
		_, err := w.Submit(w.ctx, twoWorkers, earliest, "words.released=yes")
		updated <- err
	}()
	w.awaitOutput("the position of a Kafka spout was not stored", "events")
	testbed.Must(w.t, w.Broker.Restart(w.ctx), <-updated)
}
