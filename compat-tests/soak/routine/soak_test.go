// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file is the course of the soak: the turns, and the checks after each operation.

package routine

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

var (
	duration = flag.Duration("soak.for", 10*time.Minute, "how long to go on")
	seed     = flag.Uint64("soak.seed", 0, "repeats the order of a run's operations")
	binary   = flag.String("soak.gust", "", "another build of gust to try")
)

const (
	// longestTurn bounds the time for which one Java application runs.
	longestTurn = 10 * time.Minute
	// patience bounds each wait. It is well below the message timeout of 300 s, so a tuple that waits for its timeout fails the soak.
	patience = 2 * time.Minute
	// longestPause bounds the time without a result after any operation.
	longestPause = time.Minute
)

// soak is one run.
type soak struct {
	*cluster
	random *rand.Rand
	// deck has the operations that are left until each has had its turn.
	deck   []operation
	report report
	// crashed is when the last worker was killed.
	crashed time.Time
}

func TestRoutineOperation(t *testing.T) {
	chosen := cmp.Or(*seed, uint64(time.Now().Unix()))
	s := &soak{cluster: startCluster(t), random: rand.New(rand.NewPCG(chosen, 0))}
	turns := []func() application{s.prepareCrawler(), s.prepareWords(), s.prepareWindow()}
	t.Logf("seed %d, for %v", chosen, *duration)
	s.report.began = time.Now()
	defer func() { t.Log(s.report.String()) }()

	steady := s.launch(s.newTally())
	turn := min(*duration/time.Duration(len(turns)), longestTurn)
	for i := 0; time.Duration(i+1)*turn <= *duration; i++ {
		s.runTurn(steady, s.launch(turns[i%len(turns)]()), s.report.began.Add(time.Duration(i+1)*turn))
	}
}

// runTurn applies at least one operation, and then kills the guest.
func (s *soak) runTurn(steady, guest *running, end time.Time) {
	for more := true; more; more = time.Now().Before(end) {
		target := guest
		if s.random.IntN(3) == 0 {
			target = steady
		}
		s.try(s.draw(), target, steady, guest)
	}
	guest.stop()
	s.command("storm", "kill", guest.name(), "-w", "0")
	s.await("the end of "+guest.name(), func() (bool, error) {
		status, err := s.status(guest.name())
		return status == "", err
	})
}

// draw returns the next operation.
func (s *soak) draw() operation {
	if len(s.deck) == 0 {
		s.deck = operations()
		s.random.Shuffle(len(s.deck), func(i, j int) { s.deck[i], s.deck[j] = s.deck[j], s.deck[i] })
	}
	next := s.deck[0]
	s.deck = s.deck[1:]
	return next
}

// try applies an operation, and checks what it has done to all running applications.
func (s *soak) try(op operation, target *running, all ...*running) {
	t := s.t
	t.Logf("%v: %s, beside or on %s", time.Since(s.report.began).Round(time.Second), op.name, target.name())
	for _, app := range all {
		app.takePause()
	}
	undo := op.apply(s, target)
	s.settle(all)
	if undo != nil {
		undo()
	}
	// Input that was due after the first wait began may have been hit too.
	s.settle(all)
	for _, app := range all {
		outcome := outcome{operation: op.name, pause: app.takePause(), repeats: app.takeRepeats()}
		s.report.outcomes = append(s.report.outcomes, outcome)
		t.Logf("    %s: a pause of %v, %d repeats", app.name(), outcome.pause.Round(100*time.Millisecond), outcome.repeats)
		if outcome.pause > longestPause {
			t.Errorf("%s has stood still for %v after %s", app.name(), outcome.pause, op.name)
		}
		if outcome.repeats > 0 && op.harm <= app.exactThrough() {
			t.Errorf("%s has counted %d inputs twice or late after %s", app.name(), outcome.repeats, op.name)
		}
	}
	s.awaitCalm(op.name)
	s.measure()
}

// settle waits until the results of the applications have all input so far.
func (s *soak) settle(all []*running) {
	for _, app := range all {
		if err := app.settle(); err != nil {
			s.measure()
			s.t.Fatalf("%s: %v\n%s", app.name(), err, s.explain())
		}
	}
}

// measure samples the sizes, and fails for each that is beyond its bound.
func (s *soak) measure() {
	sizes, err := s.sizes()
	testbed.Must(s.t, err)
	for _, size := range sizes {
		if size.value > size.kind.bound && !s.report.exceeded(size) {
			s.t.Errorf("%s of %s: %s, which is above %s", size.kind.name, size.owner, size.kind.format(size.value), size.kind.format(size.kind.bound))
		}
	}
	s.report.samples = append(s.report.samples, sizes)
}

// launch submits an application, waits for its first results, and begins to watch its pauses.
func (s *soak) launch(app application) *running {
	s.t.Logf("%v: submitting %s", time.Since(s.report.began).Round(time.Second), app.name())
	r := &running{application: app}
	r.update()
	s.settle([]*running{r})
	r.takeRepeats()
	r.watch(s.t)
	return r
}

// versionKey returns the entry of the configuration by which a version differs from the others.
func versionKey(version int) string { return fmt.Sprint("soak.version=", version) }
