// SPDX-License-Identifier: Apache-2.0

// This file measures keyed state where bolts use it: a word count in a stock worker, on gust with gust's state, on stock with Storm's own two.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// keyedWords is how many keys the state has.
	keyedWords = 1_000_000
	// countID is the bolt with the state.
	countID = "count"
	// collections is how often memory is read, and apart the time between.
	collections = 7
	apart       = 300 * time.Millisecond
)

// The states that are compared, in the names of series.
const (
	inGust   = "gust"
	inRedis  = "redis"
	inMemory = "memory"
)

func stateBolts() Group {
	const count = "word count in keyed state, checkpoints every second, 1 million keys, words"
	row := func(id, title, series, beside string, unit report.Unit, factor float64, target string) report.Row {
		return report.Row{
			ID: id, Title: title, Stock: series + " " + beside, Gust: series + " " + inGust, Unit: unit, Factor: factor, Target: target,
			Beside: map[string]string{inRedis: "Redis state", inMemory: "in-memory state"}[beside],
		}
	}
	return Group{
		ID:   "state-bolts",
		Name: "keyed state in Java bolts",
		Rows: []report.Row{
			row("state-count-redis", count+", beside stock with Storm's Redis state", "state-count", inRedis, report.PerSecond, 15, "at least 15 times"),
			row("state-count-memory", count+", beside stock with its in-memory state, which a restart loses", "state-count", inMemory, report.PerSecond, 0.95,
				"at least 0.95"),
			row("state-worker", "memory that 1 million keys add to a Java worker and the machine, 40,000 words a second, -Xmx256m, after a collection",
				"state-worker", inMemory, report.Bytes, 0.25, "at most 1/4"),
		},
		Measure: measureStateBolts,
	}
}

// wordLoad is a way to run the word count.
type wordLoad struct {
	name string
	rows []string // that it is for
	in   []string // states
	conf []string // KEY=VALUE
	take func(s *side, ctx context.Context, w wordCount) error
}

func wordLoads() []wordLoad {
	keys := fmt.Sprintf("bench.words=%d", keyedWords)
	all := []string{inRedis, inMemory, inGust}
	thin := []string{"bench.acked=false", "bench.rate=40000", "topology.worker.childopts=-Xmx256m"}
	return []wordLoad{
		// What a state takes is the difference to the first of these.
		{name: "state-empty", rows: []string{"state-worker"}, in: all[1:], take: (*side).wordMemory, conf: append(thin, "bench.words=1")},
		{name: "state-full", rows: []string{"state-worker"}, in: all[1:], take: (*side).wordMemory, conf: append(thin, keys)},
		// Without message ids words come as fast as they can be counted.
		{
			name: "state-count", rows: []string{"state-count-redis", "state-count-memory"}, in: all,
			conf: []string{keys, "bench.acked=false"}, take: (*side).wordRate,
		},
	}
}

func measureStateBolts(ctx context.Context, r *Run) error {
	for rep := range r.WorkerReps {
		for _, kind := range []rig.Kind{rig.Stock, rig.Gust} {
			if r.skips(kind) {
				continue
			}
			c, err := r.Site.NewCluster(kind, "state-"+sideOf(kind), rig.Shape{Slots: 1})
			if err != nil {
				return err
			}
			s := &side{Run: r, Cluster: c}
			if err := s.turn(ctx, func(ctx context.Context) error { return s.countWords(ctx, rep) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// countWords runs every load that a wanted row needs.
func (s *side) countWords(ctx context.Context, rep int) error {
	// Else the first worker, the empty one that is subtracted from the others, would be the only one without a class-data archive.
	if s.Kind.IsGust() {
		limited, cancel := context.WithTimeout(ctx, archiveLimit)
		defer cancel()
		if err := s.AwaitArchive(limited); err != nil {
			return err
		}
	}
	for _, l := range wordLoads() {
		if !s.wantsAny(l.rows...) {
			continue
		}
		for _, state := range l.in {
			if (state == inGust) != s.Kind.IsGust() {
				continue
			}
			if err := s.countIn(ctx, l, state, rep); err != nil {
				return fmt.Errorf("%s with its state in %s: %w", l.name, state, err)
			}
		}
	}
	return nil
}

// wordCount is a word count that runs.
type wordCount struct {
	load   wordLoad
	state  string
	name   string
	worker int // pid
	rep    int
}

// countIn runs a load with its state in one of the three and takes its samples.
func (s *side) countIn(ctx context.Context, l wordLoad, state string, rep int) (err error) {
	w := wordCount{load: l, state: state, name: fmt.Sprintf("%s-%s-%d", l.name, state, rep), rep: rep}
	conf := append([]string{"compat.out=" + filepath.Join(s.Out(), w.name)}, l.conf...)
	switch state {
	case inRedis:
		redis, err := s.Site.NewRedis(ctx)
		if err != nil {
			return err
		}
		defer redis.Kill()
		conf = append(conf, redis.Conf()...)
	case inMemory:
		conf = append(conf, "topology.state.provider=org.apache.storm.state.InMemoryKeyValueStateProvider")
	case inGust:
		conf = append(conf, "topology.state.provider=io.github.guststream.state.KeyValueStateProvider")
	}
	if err := s.SubmitByJar(ctx, rig.StateMain, w.name, conf...); err != nil {
		return err
	}
	defer func() {
		ctx := context.WithoutCancel(ctx)
		err = errors.Join(err, kill(ctx, s.Cluster, s.nimbus, w.name))
		if state == inGust {
			err = errors.Join(err, s.RemoveState(ctx, w.name))
		}
	}()
	if w.worker, err = s.awaitWords(ctx, w.name); err != nil {
		return err
	}
	if err := pause(ctx, s.WarmUp); err != nil {
		return err
	}
	return l.take(s, ctx, w)
}

// awaitWords waits until words are counted, which is when the state has all keys, and gives the worker's pid.
func (s *side) awaitWords(ctx context.Context, name string) (worker int, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	err = testbed.Await(ctx, "counted words of "+name, 25*time.Millisecond, func() (bool, error) {
		ledgers, err := s.Ledgers(name, countID)
		if err != nil || len(ledgers) == 0 || len(ledgers[0].Marks) == 0 {
			return false, err
		}
		worker = ledgers[0].PID
		return true, nil
	})
	return worker, err
}

// wordRate takes words a second.
func (s *side) wordRate(ctx context.Context, w wordCount) error {
	from := time.Now()
	before, err := rig.CPU(w.worker)
	if err != nil {
		return err
	}
	if err := pause(ctx, span); err != nil {
		return err
	}
	to := time.Now()
	after, err := rig.CPU(w.worker)
	if err != nil {
		return err
	}
	l, err := s.wordLedger(w)
	if err != nil {
		return err
	}
	rate, err := l.Rate(from, to)
	if err != nil {
		return err
	}
	s.Samples.Add(w.load.name+" "+w.state, rate)
	s.Say("run %d: %s in %s: %.0f words a second, %.2f cores used by the worker", w.rep+1, w.load.name, w.state, rate,
		(after-before).Seconds()/to.Sub(from).Seconds())
	return nil
}

// wordLedger is what the bolt has written; it fails if the worker was started again.
func (s *side) wordLedger(w wordCount) (rig.Ledger, error) {
	ledgers, err := s.Ledgers(w.name, countID)
	if err != nil {
		return rig.Ledger{}, err
	}
	if len(ledgers) != 1 || ledgers[0].PID != w.worker {
		return rig.Ledger{}, fmt.Errorf("the worker of %s was started again", w.name)
	}
	return ledgers[0], nil
}

// wordMemory takes the memory of the worker after a collection, and of gust's process, which has the state server.
func (s *side) wordMemory(ctx context.Context, w wordCount) error {
	pids := []int{w.worker}
	if w.state == inGust {
		pids = append(pids, s.Daemons()...)
	}
	readings, err := s.collected(ctx, w, pids)
	if err != nil {
		return err
	}
	taken := report.Median(readings)
	s.Samples.Add(w.load.name+" "+w.state, taken)
	s.Say("run %d: %s in %s: %.1f MB (%.1f to %.1f)", w.rep+1, w.load.name, w.state, taken/1e6, slices.Min(readings)/1e6, slices.Max(readings)/1e6)
	if w.load.name == "state-full" {
		s.Samples.Add("state-worker "+w.state, taken-s.Samples["state-empty "+w.state][w.rep])
	}
	return nil
}

// collected reads the memory of processes several times, each after a collection in the worker.
func (s *side) collected(ctx context.Context, w wordCount, pids []int) (readings []float64, err error) {
	for range collections { // words that wait for the next checkpoint are in some and not in others
		if err := s.Site.Collect(ctx, w.worker); err != nil {
			return nil, err
		}
		pss, err := testbed.PSS(pids...)
		if err != nil {
			return nil, err
		}
		readings = append(readings, float64(pss))
		if err := pause(ctx, apart); err != nil {
			return nil, err
		}
	}
	_, err = s.wordLedger(w)
	return readings, err
}
