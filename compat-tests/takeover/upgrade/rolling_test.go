// SPDX-License-Identifier: Apache-2.0

// This file replaces the daemons of a release one by one, under running workers.

package upgrade

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestRollingUpgrade has one topology on a Java worker, and one with keyed state on a Go worker of the release. No worker is restarted
// and nothing is lost. In the end the Go worker is killed, and today's finds the state.
func TestRollingUpgrade(t *testing.T) {
	released := testbed.Need(t, testbed.Released)
	testbed.UseStorm2(t)
	testbed.JVMs(t, 1)
	today := testbed.Gust(t)
	ctx, out := t.Context(), newNotes(t)
	s := open(t, gustcluster.Options{Dir: t.TempDir(), Binary: released, Slots: 1, Supervisors: map[string]string{"one": "localhost", "two": "127.0.0.2"}})
	testbed.Must(t, s.Start(ctx))
	run(t, s, "submit", "testdata/numbers.yaml")
	steady := s.NewSteady("steady", 1)
	testbed.Must(t, steady.Submit(ctx))
	count := 0
	flows := func() {
		count += 10
		out.emit(t, "stored", count)
		out.await(t, "kept", count)
		testbed.Must(t, steady.Flow(ctx, 50, limit))
	}
	flows()
	facts, err := steady.Acknowledge(ctx)
	workers, err2 := s.Workers()
	testbed.Must(t, err, err2)
	if len(workers) != 2 {
		t.Fatalf("the workers are %v", workers)
	}

	s.Binary = today
	for _, daemon := range []string{gustcluster.ZooKeeper, "one", gustcluster.Nimbus, "two"} { // so each version meets the other in both roles
		t.Log("replacing", daemon)
		s.Daemon(daemon).Stop()
		testbed.Must(t, s.StartDaemon(ctx, daemon))
		flows()
		now, err := s.Workers()
		testbed.Must(t, err)
		if !slices.Equal(now, workers) {
			t.Fatalf("the workers were %v and are %v", workers, now)
		}
	}
	after, err := s.Facts(ctx, steady.Name, gustcluster.UsersBlob)
	tally, err2 := steady.Tally()
	testbed.Must(t, err, err2)
	testbed.Must(t, tally.Check())
	if diff := cmp.Diff(facts, after); diff != "" {
		t.Errorf("what the release had acknowledged has changed:\n%s", diff)
	}

	goWorker := workers[slices.IndexFunc(workers, func(w gustcluster.Worker) bool { return w.Topology != steady.ID })]
	testbed.Must(t, os.Remove(filepath.Join(string(out), "stored.limit")), os.Remove(filepath.Join(string(out), "kept")), goWorker.Kill())
	out.await(t, "kept", count)
}
