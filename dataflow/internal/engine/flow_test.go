// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file tests the rules of channels and of progress, each in a schedule of its own. All times are simulated.

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

// pair is a job on the workers a and b.
type pair struct {
	*sim.World
	*job
	tb        testing.TB
	placement engine.Placement
	a, b      *sim.Process
}

// alternate gives the even tasks to a and the odd ones to b.
func alternate(_, task int) engine.Worker { return []engine.Worker{"a", "b"}[task%2] }

// sourcesApart gives the sources to a and the rest to b.
func sourcesApart(stage, _ int) engine.Worker { return alternate(0, min(stage/stageSums, 1)) }

func place(j *job, owner func(stage, task int) engine.Worker) engine.Placement {
	p := engine.Alone(j.graph, "")
	for stage := range p {
		for task := range p[stage] {
			p[stage][task] = owner(stage, task)
		}
	}
	return p
}

func startPair(tb testing.TB, j *job, o sim.Options, owner func(stage, task int) engine.Worker) *pair {
	tb.Helper()
	o.Graph = j.graph
	p := &pair{World: sim.New(o), job: j, tb: tb, placement: place(j, owner)}
	tb.Cleanup(p.Close)
	p.a, p.b = p.Start("a", p.placement), p.Start("b", p.placement)
	return p
}

func (p *pair) until(limit time.Duration, done func() bool) {
	p.tb.Helper()
	if err := p.Until(limit, done); err != nil {
		p.tb.Fatal(err)
	}
}

func (p *pair) await(phase string) {
	p.tb.Helper()
	p.until(time.Hour, func() bool { return p.a.Stats().Phase == phase && p.b.Stats().Phase == phase })
}

// committed waits until the sink has committed a checkpoint.
func (p *pair) committed(n int64) {
	p.tb.Helper()
	p.until(time.Hour, func() bool { _, ok := p.commits[[2]int64{0, n}]; return ok })
}

func (p *pair) finish() {
	p.tb.Helper()
	if p.await("ended"); p.check() != nil {
		p.tb.Fatal(p.check())
	}
}

// results returns the times of the totals that have reached the sink.
func (j *job) results() (times []int64) {
	for _, r := range j.written {
		if r.from == stageTotals {
			times = append(times, r.time)
		}
	}
	return times
}

// slowJob takes no checkpoints by itself, and its sources read an event each second.
func slowJob() *job {
	j := newJob(1, events, events*time.Second)
	j.graph.Interval = time.Hour
	return j
}

func TestCreditStopsSendersButNotBarriers(t *testing.T) {
	t.Parallel()
	j := newJob(1, 300, time.Microsecond)
	for _, scripts := range j.scripts {
		for i := range scripts {
			scripts[i].start = time.Second
		}
	}
	j.graph.Interval = 200 * time.Millisecond // The sources begin at 1 s, and the checkpoint after that finds them without credit.
	p := startPair(t, j, sim.Options{Tuning: engine.Tuning{Window: 1000}}, sourcesApart)
	p.Wait(900 * time.Millisecond)
	before := p.a.Stats()
	snapshots := 0
	p.Intercept = func(c sim.Call) error {
		if c.Method == "Snapshot" && c.Done {
			snapshots++
		}
		return nil
	}
	p.b.Paused = true
	p.Wait(10 * time.Second)
	stats := p.a.Stats()
	if sent := stats.DataBytes - before.DataBytes; j.read == 0 || j.read > 100 || sent > 6000 {
		t.Errorf("%d events were read and %d bytes sent to a worker that stands still", j.read, sent)
	}
	if stats.Tasks[0].Blocked < 9*time.Second || snapshots != len(stats.Tasks) {
		t.Errorf("the source was blocked for %v, and %d tasks have passed the barrier", stats.Tasks[0].Blocked, snapshots)
	}
	p.b.Paused = false
	p.finish()
}

func TestInputIsCountedByItsSender(t *testing.T) {
	t.Parallel()
	p := startPair(t, slowJob(), sim.Options{}, alternate)
	p.finish()
	received := map[int]int64{}
	var all int64
	for _, task := range append(p.a.Stats().Tasks, p.b.Stats().Tasks...) {
		if task.Stage == stageSums {
			all += task.In
			received[stageClicks] += task.Received[stageClicks]
			received[stageViews] += task.Received[stageViews]
		}
	}
	if received[stageClicks] == 0 || received[stageViews] == 0 || received[stageClicks]+received[stageViews] != all {
		t.Errorf("of %d records, the join has received %v", all, received)
	}
}

func TestTagsAndBarriersDoNotGrowWithTasks(t *testing.T) {
	t.Parallel()
	control := func(groups int) int64 {
		j := slowJob()
		j.graph.Interval = 10 * time.Second
		j.graph.Stages[stageSums].Tasks, j.graph.Stages[stageTotals].Tasks = groups, groups
		p := startPair(t, j, sim.Options{}, alternate)
		p.await("running")
		before := p.a.Stats().ControlBytes
		p.finish()
		return p.a.Stats().ControlBytes - before
	}
	if few, many := control(2), control(32); many > few*5/4 {
		t.Errorf("2 key groups need %d bytes, and 32 need %d", few, many)
	}
}

func TestLossesStartANewAttempt(t *testing.T) {
	t.Parallel()
	pause := func(p *pair) { p.b.Paused = true; p.Wait(61 * time.Second); p.b.Paused = false }
	for name, c := range map[string]struct {
		inflict func(*pair)
		report  string
	}{
		"gap": {func(p *pair) {
			p.b.Hold("a", true)
			p.until(time.Hour, func() bool { return p.b.Lose("a") })
			p.b.Hold("a", false)
		}, "is missing"},
		"reconnect": {func(p *pair) { p.a.Cut("b") }, ""},
		"timeout of a prepare": {func(p *pair) {
			p.until(time.Hour, func() bool { return len(p.a.Stats().Checkpoints) > 1 })
			pause(p)
		}, "more than 1m0s: worker b has not prepared it"},
		"timeout of a commit": {pause, "more than 1m0s: worker b has not committed it"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
			p.committed(1)
			c.inflict(p)
			p.finish()
			if p.a.Stats().Rollbacks == 0 || p.b.Stats().Rollbacks == 0 {
				t.Error("a worker has not rolled back")
			}
			if c.report != "" && !slices.ContainsFunc(p.Errors, func(err error) bool { return strings.Contains(err.Error(), c.report) }) {
				t.Errorf("reported: %v", p.Errors)
			}
		})
	}
}

func TestWindowFiresWithItsLastEvent(t *testing.T) {
	t.Parallel()
	j := slowJob()
	p := startPair(t, j, sim.Options{Seed: 1}, alternate)
	for seen := 0; seen < 5; seen = len(j.results()) {
		p.until(time.Minute, func() bool { return len(j.results()) > seen })
		// Events are read at whole seconds, and each simulated action takes time.
		if delay := p.Now().Sub(j.epoch) % time.Second; delay > 100*time.Millisecond {
			t.Fatalf("a result came %v after the last event", delay)
		}
	}
	if n := len(p.a.Stats().Checkpoints); n != 0 {
		t.Errorf("%d checkpoints have helped", n)
	}
}

func TestBackFillDoesNotHoldLiveWindows(t *testing.T) {
	t.Parallel()
	j := slowJob()
	j.scripts[stageViews][0] = script{events: []record{{stageViews, 1, 5, 1}}, start: 10 * time.Minute}
	p := startPair(t, j, sim.Options{}, alternate)
	p.Wait(time.Minute)
	if times := j.results(); len(times) < 5 || slices.Contains(times, window-1) {
		t.Errorf("the windows that end at %v have fired", times)
	}
	p.finish()
}

func TestIdleSourcesInherit(t *testing.T) {
	t.Parallel()
	for _, idle := range []engine.Worker{"a", "b"} {
		j := slowJob()
		for i := range j.scripts[stageViews] {
			j.scripts[stageViews][i] = script{end: 10 * time.Minute}
		}
		p := startPair(t, j, sim.Options{}, func(stage, _ int) engine.Worker {
			return []engine.Worker{"a", idle, "b", "b", "a"}[stage]
		})
		p.Wait(20 * time.Second)
		if len(j.results()) < 2 {
			t.Errorf("an idle source on worker %s holds the windows back", idle)
		}
		// It must not inherit the end of the others.
		p.Wait(time.Minute)
		if slices.Max(j.results()) == j.reference()[len(j.reference())-1].time {
			t.Error("the last window has fired before the idle source has ended")
		}
		p.finish()
	}
}

func TestBusyTaskLimitsItsTags(t *testing.T) {
	t.Parallel()
	flushes := func(round func(progress.Ranges) progress.Ranges) (n int, elapsed time.Duration) {
		j := newJob(1, 600, time.Microsecond)
		j.graph.Interval, j.graph.Edges[edgeClicks].Round = time.Hour, round
		p := startPair(t, j, sim.Options{}, sourcesApart)
		p.Intercept = func(c sim.Call) error {
			if c.Method == "Flush" && c.Done && c.Stage == stageClicks && c.Task == 0 {
				n++
			}
			return nil
		}
		p.until(time.Hour, func() bool { return p.a.Stats().Tasks[0].Frontier == progress.End })
		elapsed = p.Now().Sub(j.epoch)
		p.finish()
		return n, elapsed
	}
	// The end and the final checkpoint flush both edges.
	if n, elapsed := flushes(nil); n < 6 || n > 5+int(elapsed/(2*time.Millisecond)) {
		t.Errorf("%d flushes in %v", n, elapsed)
	}
	if n, _ := flushes(onlyAll); n != 4 {
		t.Errorf("%d flushes of edges whose tags change only at the end", n)
	}
}

func TestIdleJobRests(t *testing.T) {
	t.Parallel()
	p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
	p.finish()
	p.Wait(time.Second)
	before := len(p.commits)
	p.Wait(100 * p.graph.Interval)
	if n := (len(p.commits) - before) / 2; n < 5 || n > 11 {
		t.Errorf("%d checkpoints in 100 intervals", n)
	}
}

// running returns a job in which b is about to receive frames from a.
func running(tb testing.TB) *pair {
	tb.Helper()
	p := startPair(tb, newJob(1, events, period), sim.Options{}, alternate)
	p.committed(1)
	p.b.Hold("a", true)
	p.Wait(30 * time.Millisecond)
	return p
}

func TestMalformedFrames(t *testing.T) {
	t.Parallel()
	const header = 17
	record := func(kind byte, body ...byte) func([]byte) []byte {
		return func(frame []byte) []byte {
			return append(binary.LittleEndian.AppendUint32(append(frame[:header], kind), uint32(len(body))), body...)
		}
	}
	for name, spoil := range map[string]func([]byte) []byte{
		"empty":                     func([]byte) []byte { return nil },
		"half":                      func(frame []byte) []byte { return frame[:len(frame)-1] },
		"newer version":             func(frame []byte) []byte { frame[0]++; return frame },
		"2 GiB announced":           func(frame []byte) []byte { return append(frame[:header], 3, 0, 0, 0, 0x80, 1) },
		"unknown kind":              record(99),
		"short status":              record(1, 1, 2, 3),
		"report of too many tasks":  record(2, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0x7f),
		"unknown edge":              record(3, 77, 1),
		"task of another worker":    record(3, edgeClicks, 0),
		"tag without ranges":        record(4, edgeClicks, 1),
		"barrier of the future":     record(5, edgeClicks, 99, 0, 0, 0, 0, 0, 0, 0),
		"credit that was never out": record(6, edgeClicks, 0xff, 0xff, 0x7f),
	} {
		p := running(t)
		if err := p.b.Receive("a", spoil(slices.Clone(p.b.InFlight("a")[0]))); !errors.Is(err, engine.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
		p.b.Cut("a")
		p.b.Hold("a", false)
		p.finish()
	}
}

// FuzzReceive gives a running engine arbitrary records under a valid header, and lets it work on them.
func FuzzReceive(f *testing.F) {
	const header = 17
	for _, frame := range running(f).b.InFlight("a") {
		f.Add(frame[header:])
	}
	f.Fuzz(func(t *testing.T, records []byte) {
		p := running(t)
		err := p.b.Receive("a", slices.Concat(p.b.InFlight("a")[0][:header], records))
		if err != nil && !errors.Is(err, engine.ErrMalformed) {
			t.Fatal(err)
		}
		p.Wait(10 * time.Millisecond)
	})
}
