// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file removes a site from a dataflow, and adds it again.

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/sim"
	"github.com/gust-stream/gust/internal/testbed"
)

// returning is a job whose sink in hub writes the keys that arrive from hub and from us.
type returning struct {
	*sites
	hub, us *feed
	out     ledger
	keys    int64
}

const returningInbox = "out.us.inbox"

func newReturning(t *testing.T, seed uint64) *returning {
	t.Helper()
	r := &returning{hub: new(feed), us: new(feed), out: ledger{}}
	r.sites = &sites{World: sim.New(sim.Options{Seed: seed}), t: t, parts: map[string]*graph.Graph{}, workers: map[string][]*sim.Process{}}
	t.Cleanup(r.Close)
	r.add()
	return r
}

func (r *returning) build(feeds map[string]*feed) *dataflow.Dataflow {
	df := newDataflow()
	names := slices.DeleteFunc([]string{"hub", "us"}, func(site string) bool { return feeds[site] == nil })
	events := dataflow.FromSites(df, "in", names, func(site string) dataflow.Source[event] { return feeds[site] })
	dataflow.To(dataflow.Map(events, func(e event) int64 { return e.Key }), "out", numbers{r.out}, dataflow.InSite("hub"), dataflow.Tasks(1))
	return df
}

func (r *returning) add() { r.start(r.build(map[string]*feed{"hub": r.hub, "us": r.us}), "hub", "us") }

func (r *returning) remove() {
	without := r.build(map[string]*feed{"hub": r.hub})
	without.Removed = []string{returningInbox}
	r.kill("us")
	r.start(without, "hub")
}

// flow gives a feed a new key in each millisecond.
func (r *returning) flow(f *feed, d time.Duration) {
	for range d / ms {
		f.events = append(f.events, event{Key: r.keys})
		r.keys++
		r.Wait(ms)
	}
}

func (r *returning) warning(inbox string) string {
	if tasks := r.stage(inbox); len(tasks) > 0 {
		return tasks[0].Warning
	}
	return ""
}

// The workers are killed at any moment of a checkpoint.
func TestASiteThatReturnsContinuesExactly(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	const seeds = 60
	for seed := range uint64(seeds) {
		r := newReturning(t, seed)
		rng := rand.New(rand.NewPCG(seed, 5))
		if seed%2 == 1 { // These schedules stop between the commits of two tasks.
			r.flow(r.us, 100*ms)
			r.stopInCommit(1 + rng.IntN(3))
		}
		r.flow(r.us, time.Duration(60+rng.IntN(60))*ms)
		r.remove()
		r.Intercept = nil
		r.flow(r.hub, time.Duration(rng.IntN(100))*ms)
		r.add()
		r.flow(r.us, 50*ms)
		r.settle()
		r.expect(r.out, keys(int(r.keys))...)
		if text := r.warning(returningInbox); text != "" {
			t.Errorf("seed %d: %s", seed, text)
		}
		r.Close()
	}
}

// stopInCommit pauses the workers of hub after some more commits of their tasks.
func (r *returning) stopInCommit(commits int) {
	r.Intercept = func(c sim.Call) error {
		if c.Method != "Commit" || !c.Done || !slices.Contains(r.workers["hub"], c.Process) {
			return nil
		}
		commits--
		for _, p := range r.workers["hub"] {
			p.Paused = commits <= 0
		}
		return nil
	}
}

func TestASiteThatReturnsWithoutStateStartsAgainAndSaysSo(t *testing.T) {
	t.Parallel()
	for _, expired := range []bool{false, true} {
		r := newReturning(t, 1)
		r.flow(r.us, 100*ms)
		r.expect(r.out, keys(100)...)
		r.remove()
		r.lose("us")
		r.settle()
		if expired {
			r.State.Lose(returningInbox, 0)
		}
		r.start(r.build(map[string]*feed{"hub": r.hub, "us": r.us}), "hub")
		r.settle() // The inbox is still returning after this restart.
		if expired {
			r.start(r.build(map[string]*feed{"hub": r.hub, "us": r.us}), "us")
		} else {
			r.add()
		}
		r.expect(r.out, slices.Concat(keys(100), keys(100))...)
		if text := r.warning(returningInbox); !strings.Contains(text, "starts again") {
			t.Errorf("the warning is %q", text)
		}

		r.lose("us") // This is a loss like any other.
		r.add()
		r.until("the edge halts", func() bool { return r.border(returningInbox).Halted })
	}
}

func TestAnOutboxDoesNotGuessWhereALostInboxWas(t *testing.T) {
	t.Parallel()
	r := newReturning(t, 1)
	r.flow(r.us, 100*ms)
	r.settle()
	r.remove()
	r.settle()
	r.State.Lose(returningInbox, 0)
	r.add()
	r.until("the edge halts", func() bool { return r.border(returningInbox).Halted })
}

func TestASiteThatReturnsReadsANewOutbox(t *testing.T) {
	t.Parallel()
	in := new(feed).add(5, 0)
	out := ledger{}
	build := func(withUS bool) *dataflow.Dataflow {
		df := newDataflow()
		all := dataflow.Map(dataflow.From(df, "a", in, dataflow.InSite("eu")), func(e event) int64 { return e.Key })
		dataflow.To(all, "local", numbers{ledger{}}, dataflow.Tasks(1))
		if withUS {
			dataflow.To(all, "a-out", numbers{out}, dataflow.InSite("us"), dataflow.Tasks(1))
		} else {
			df.Removed = []string{outbox}
		}
		return df
	}
	s := newSites(t, build(true), "eu", "us")
	s.expect(out, keys(5)...)
	s.kill("us")
	s.start(build(false), "eu")
	s.settle()
	s.start(build(true), "eu", "us")
	in.events = append(in.events, event{Key: 5})
	s.expect(out, keys(6)...)
	if text := s.stage(inbox)[0].Warning; !strings.Contains(text, "starts again") {
		t.Errorf("the warning is %q", text)
	}
}
