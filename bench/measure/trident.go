// SPDX-License-Identifier: Apache-2.0

// This file measures a Trident word count in keyed state, in MemoryMapState and in Redis. All three run on gust, so only the state differs.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

type tridentLoad struct {
	id, title string
	words     int
}

// tridentLoads has one vocabulary that fits the state's cache, and one that misses it nearly always.
func tridentLoads() []tridentLoad {
	return []tridentLoad{{"trident-small", "1,000 keys", 1000}, {"trident-large", "1 million keys", keyedWords}}
}

func tridentState() Group {
	group := Group{ID: "trident", Name: "Trident state", Measure: measureTrident}
	for _, l := range tridentLoads() {
		row := func(state, beside string, factor float64, target string) report.Row {
			return report.Row{
				ID: l.id + "-" + state, Title: "Trident word count, batches of 10,000 words, " + l.title + ", no replica, beside " + beside,
				Stock: l.id + " " + state, Gust: l.id + " " + inGust, Unit: report.PerSecond, Factor: factor, Target: target, Beside: beside,
			}
		}
		group.Rows = append(group.Rows, row(inMemory, "MemoryMapState", 0.8, "at least 0.8"), row(inRedis, "RedisMapState", 0, "printed"))
	}
	return group
}

func measureTrident(ctx context.Context, r *Run) error {
	if r.skips(rig.Gust) {
		return nil
	}
	for rep := range r.WorkerReps {
		c, err := r.Site.NewCluster(rig.Gust, "trident", rig.Shape{Slots: 1})
		if err != nil {
			return err
		}
		s := &side{Run: r, Cluster: c}
		if err := s.turn(ctx, func(ctx context.Context) error { return s.countWithTrident(ctx, rep) }); err != nil {
			return err
		}
	}
	return nil
}

func (s *side) countWithTrident(ctx context.Context, rep int) error {
	// Writing the class-data archive would take processor time from the first run only.
	limited, cancel := context.WithTimeout(ctx, archiveLimit)
	defer cancel()
	if err := s.AwaitArchive(limited); err != nil {
		return err
	}
	for _, l := range tridentLoads() {
		for _, state := range []string{inMemory, inGust, inRedis} {
			wanted := s.wantsAny(l.id+"-"+state) || state == inGust && s.wantsAny(l.id+"-"+inMemory, l.id+"-"+inRedis)
			if !wanted {
				continue
			}
			rate, err := s.tridentRate(ctx, wordCount{state: state, name: fmt.Sprintf("%s-%s-%d", l.id, state, rep)}, l.words)
			if err != nil {
				return fmt.Errorf("%s with its state in %s: %w", l.id, state, err)
			}
			s.Samples.Add(l.id+" "+state, rate)
			s.Say("run %d: %s in %s: %.0f words a second", rep+1, l.id, state, rate)
		}
	}
	return nil
}

// tridentRate runs one word count, and returns the words that it commits in a second.
func (s *side) tridentRate(ctx context.Context, w wordCount, words int) (rate float64, err error) {
	conf := []string{
		"compat.out=" + filepath.Join(s.Out(), w.name), fmt.Sprintf("bench.words=%d", words), fmt.Sprintf("gust.state.trident=%t", w.state == inGust),
		"topology.worker.childopts=-Xmx1536m", // MemoryMapState must not be slowed by a full heap.
	}
	if w.state == inRedis {
		redis, err := s.Site.NewRedis(ctx)
		if err != nil {
			return 0, err
		}
		defer redis.Kill()
		conf = append(conf, redis.TridentConf()...)
	}
	if err := s.SubmitByJar(ctx, "org.gust.compat.BenchTrident", w.name, conf...); err != nil {
		return 0, err
	}
	defer func() {
		ctx := context.WithoutCancel(ctx)
		err = errors.Join(err, kill(ctx, s.Cluster, s.nimbus, w.name))
		if w.state == inGust {
			err = errors.Join(err, s.RemoveState(ctx, w.name))
		}
	}()
	if w.worker, err = s.awaitWords(ctx, w.name); err != nil {
		return 0, err
	}
	from := time.Now().Add(s.WarmUp)
	if err := pause(ctx, s.WarmUp+span); err != nil {
		return 0, err
	}
	ledger, err := s.wordLedger(w)
	if err != nil {
		return 0, err
	}
	return ledger.Rate(from, time.Now())
}
