// SPDX-License-Identifier: Apache-2.0

// This file runs the schedules.

package rolloutsim

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

// maxFailures is the number of failed schedules after which a test ends.
const maxFailures = 3

var only = flag.Int("seed", -1, "run only the schedule with this seed, and print its trace")

func emptyJar(t *testing.T) string {
	t.Helper()
	var content bytes.Buffer
	path := filepath.Join(t.TempDir(), "empty.jar")
	if err := errors.Join(zip.NewWriter(&content).Close(), os.WriteFile(path, content.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

// situation is an operation with one of its steps.
type situation struct {
	operation
	step string
}

func (s situation) String() string { return s.name + " at " + s.step }

func situations() (all []situation) {
	for _, o := range operations() {
		for _, step := range o.steps {
			all = append(all, situation{o, step})
		}
	}
	return all
}

// play runs one schedule. Consecutive seeds take the situations in turn.
func play(t *testing.T, seed int, jar string, adjust func(*world)) (w *world, s situation) {
	t.Helper()
	all := situations()
	s = all[seed%len(all)]
	return playSituation(t, seed, jar, s, adjust), s
}

func playSituation(t *testing.T, seed int, jar string, s situation, adjust func(*world)) (w *world) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w = newWorld(uint64(seed), jar)
		faults := []fault{lost, lost, silent, rebooted, doubled, deposed}
		w.plan = plan{step: s.step, count: 1, fault: faults[w.rng.IntN(len(faults))]}
		if seed >= len(situations()) && w.rng.IntN(2) == 0 {
			w.plan.count += w.rng.IntN(16)
		}
		adjust(w)
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		w.elect(ctx)
		running.Go(func() { w.run(ctx) })
		err := w.submit(ctx, version("count", 2))
		if err == nil {
			err = s.run(w, ctx, func() { w.locked(func() { w.armed = true }) })
		}
		if err != nil {
			w.locked(func() { w.fail("%v", err) })
		}
		cancel()
		running.Wait()
	})
	return w
}

// runSchedules plays schedules until the fault has struck in that many, and checks that it has struck in every situation.
func runSchedules(t *testing.T, count int) {
	t.Helper()
	jar := emptyJar(t)
	if *only >= 0 {
		w, s := play(t, *only, jar, func(*world) {})
		t.Fatalf("%s\n%v: %s", strings.Join(w.story, "\n"), s, w.problem)
	}
	struck := map[string]int{}
	var abandoned, failures int
	for seed, done := 0, 0; done < count && seed < 3*count; seed++ {
		w, s := play(t, seed, jar, func(*world) {})
		if w.problem != "" {
			t.Errorf("%s\nseed %d, %v, %s: %s", strings.Join(w.story, "\n"), seed, s, w.plan.fault, w.problem)
			failures++
		}
		if failures == maxFailures {
			return
		}
		if w.struck {
			struck[s.String()]++
			done++
		}
		if w.abandoned {
			abandoned++
		}
	}
	t.Logf("an operator had to give up states in %d schedules", abandoned)
	for _, s := range situations() {
		if struck[s.String()] < count/len(situations())/4 {
			t.Errorf("the fault has struck only %d times in: %v", struck[s.String()], s)
		}
	}
}

func TestAFewSchedules(t *testing.T) { runSchedules(t, len(situations())) }

func TestReplicasThatAreOnlyOnRecordAreNoticed(t *testing.T) {
	w, _ := play(t, 0, emptyJar(t), func(w *world) {
		w.forgets = true
		w.plan.step = ""
	})
	if want := fmt.Sprintf("a shard is on %d disks", 1); !strings.Contains(w.problem, want) {
		t.Errorf("the problem is %q, and not that %s", w.problem, want)
	}
}
