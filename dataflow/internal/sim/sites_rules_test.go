// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file has a test for each rule of the edges between sites, in the order of dataflow/DESIGN.md.

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

const outbox, inbox = "a-out.eu.outbox", "a-out.eu.inbox"

// The upgrades drop a checkpoint that all tasks have prepared.
func TestRule1OnlyCommitsCrossTheBorder(t *testing.T) {
	t.Parallel()
	in, out := new(feed), ledger{}
	df := forward(newDataflow(), "a", in, "eu", "us", out)
	upgraded := forward(forward(newDataflow(), "a", in, "eu", "us", out), "b", new(feed), "eu", "us", ledger{})
	s := newSites(t, df, "eu", "us")
	s.until("the sites are connected", func() bool { return s.border(inbox).Connected })
	s.fail("eu", "Commit")
	in.add(5, 0)
	if s.settle(); s.border(inbox).Bytes != 0 {
		t.Fatal("an entry has left before its commit")
	}
	s.Intercept, in.events = nil, nil
	in.add(3, 0)
	s.start(upgraded, "eu")
	s.expect(out, keys(3)...)

	heal := s.Partition("eu", "us")
	in.events = append(in.events, event{Key: 3})
	s.settle()
	s.Intercept = func(c sim.Call) error {
		if c.Method == "Commit" && slices.Contains(s.workers["us"], c.Process) && s.stage(inbox)[0].In > 3 {
			return sim.ErrInjected
		}
		return nil
	}
	heal()
	if s.settle(); s.stage(inbox)[0].In < 4 || s.border(outbox).BacklogRecords != 1 {
		t.Fatalf("an entry was not read, or was acknowledged before its commit: %+v", s.border(outbox))
	}
	s.Intercept = nil
	s.start(upgraded, "us")
	s.expect(out, keys(4)...)
}

func TestRule2AConnectionStartsAtTheReceiversPosition(t *testing.T) {
	t.Parallel()
	const n = 30_000 // several entries, each with several batches
	in, out := new(feed).add(n, 0), ledger{}
	s := newSites(t, forward(newDataflow(), "a", in, "eu", "us", out), "eu", "us")
	s.fail("us", "Prepare")
	s.until("records have been read again after a rollback", func() bool { return s.stage(inbox)[0].In > n })
	s.Intercept = nil
	s.expect(out, keys(n)...)
}

func TestRule3EachConnectionRepeatsTheAcknowledgement(t *testing.T) {
	t.Parallel()
	in, out := new(feed).add(5, 0).end(), ledger{}
	df := forward(newDataflow(), "a", in, "eu", "us", out)
	s := newSites(t, df, "eu")
	s.settle()
	heal := func() {}
	s.Intercept = func(c sim.Call) error {
		if c.Method == "Committed" && !c.Done && slices.Contains(s.workers["us"], c.Process) && s.border(inbox).Bytes == s.border(outbox).BacklogBytes {
			heal, s.Intercept = s.Partition("eu", "us"), nil
		}
		return nil
	}
	s.start(df, "us")
	s.until("the receiver has ended", func() bool { return s.phase("us") == "ended" })
	if s.border(outbox).BacklogBytes == 0 {
		t.Fatal("the acknowledgement was not lost")
	}
	s.start(df, "us")
	heal()
	s.until("the outbox is empty", func() bool { return s.border(outbox).BacklogBytes == 0 && s.phase("eu") == "ended" })
	s.expect(out, keys(5)...)
}

func TestRule4AnotherHistoryHaltsTheEdge(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{"eu", "us"} {
		in, out := new(feed).add(5, 0), ledger{}
		df := forward(newDataflow(), "a", in, "eu", "us", out)
		s := newSites(t, df, "eu", "us")
		s.expect(out, keys(5)...)
		halts := func(text string) {
			s.until("both ends say: "+text, func() bool {
				from, to := s.border(outbox), s.border(inbox)
				return from.Halted && to.Halted && strings.Contains(from.Reason, text) && strings.Count(to.Reason, "entry ") == 2 && to.Reason == from.Reason
			})
		}
		s.lose(lost)
		in.events = nil
		if lost == "us" {
			s.kill("eu")
			in.add(5, 0)
			s.start(df, "eu", "us")
			halts("site us is at entry 0 (hash 0000000000000000), but site eu has deleted everything up to entry")
			continue
		}
		s.start(df, "eu")
		halts("but site eu has written only up to entry 0")
		for range 10 {
			in.events = append(in.events, event{Key: 9})
			s.Wait(50 * ms)
		}
		halts("but site eu has another history")
		s.expect(out, keys(5)...)
	}
}

func TestRule5AFullOutboxPausesOnlyItsSources(t *testing.T) {
	t.Parallel()
	const n = 20_000
	a, b, local, outA, outB, outLocal := new(feed).add(n, 0), new(feed).add(n, 0), new(feed), ledger{}, ledger{}, ledger{}
	df := forward(forward(forward(newDataflow(), "a", a, "eu", "us", outA), "b", b, "us", "eu", outB), "c", local, "eu", "eu", outLocal)
	df.OutboxBytes = 4000
	s := newSites(t, df)
	s.Tuning.Window = 1
	s.start(df, "eu", "us")
	heal := s.Partition("eu", "us")
	s.until("both outboxes are full", func() bool { return s.border(outbox).Full && s.border("b-out.us.outbox").Full })
	s.settle()
	read := s.stage("a")[0].In
	local.add(3, 0)
	s.expect(outLocal, keys(3)...)
	if now, reason := s.stage("a")[0].In, s.workers["eu"][0].Stats().Reason; now != read || now == n || !strings.Contains(reason, "until site us") {
		t.Fatalf("the source had read %d records and then %d, and its worker says %q", read, now, reason)
	}
	heal()
	s.expect(outA, keys(n)...)
	s.expect(outB, keys(n)...)
}

func TestRule6ASiteThatIsAheadIsNotPaused(t *testing.T) {
	t.Parallel()
	eu, us, out := new(feed), new(feed).add(1, 0).add(1, 1), ledger{}
	var want []string
	for i := range int64(200) {
		eu.add(1, i*600_000)
		want = append(want, line("sum", 0, i*600_000, 1))
	}
	want[0] = line("sum", 0, 0, 3)
	df := global(map[string]*feed{"eu": eu.end(), "us": us}, out)
	df.OutboxBytes = 100
	s := newSites(t, df, "eu", "us", "hub")
	s.until("the site that is a day ahead has delivered everything", func() bool { return s.phase("eu") == "ended" })
	s.expect(out)
	us.end()
	s.expect(out, want...)
}

func TestRule7AnAbsentSiteHoldsTheWindows(t *testing.T) {
	t.Parallel()
	eu, us, out := new(feed).add(1, 5).add(1, 2000), new(feed).add(1, 7).add(1, 2000), ledger{}
	df := global(map[string]*feed{"eu": eu, "us": us}, out, dataflow.IdleAfter(50*ms))
	s := newSites(t, df, "eu", "hub")
	s.Wait(2 * time.Second)
	s.expect(out)
	if split := s.stage("sum.us.inbox")[0].Splits; len(split) != 1 || split[0].ID != "us" || split[0].Idle {
		t.Errorf("the absent site has the splits %+v", split)
	}
	s.start(df, "us")
	s.expect(out, line("sum", 0, 0, 2))
}

func TestRule8ATagFollowsAllItsResults(t *testing.T) {
	t.Parallel()
	const n = 20_000 // more than one step fires
	var want []string
	for key := range int64(n) {
		want = append(want, line("sum", key, 0, 1))
	}
	out := ledger{}
	df := global(map[string]*feed{"eu": new(feed).add(n, 5).add(1, 2000)}, out)
	df.KeyGroups = 1
	s := newSites(t, df)
	s.Tuning.Window = 1
	s.start(df, "eu", "hub")
	// With the outbox in the other worker, the pane waits for credit after each step. It gets that only once in each checkpoint interval.
	first, second := s.workers["eu"][0], s.workers["eu"][1]
	for _, p := range s.workers["eu"] {
		p.Place(engine.Placement{{first.Name}, {first.Name}, {second.Name}})
	}
	s.Intercept = func(c sim.Call) error {
		if c.Method == "Process" && c.Process == second && !second.Paused {
			second.Paused = true
			s.After(df.CheckpointInterval, func() { second.Paused = false })
		}
		return nil
	}
	s.until("the receiver has a part of the pane", func() bool { in := s.stage("sum.eu.inbox"); return len(in) > 0 && in[0].In > 0 })
	if in := s.stage("sum.eu.inbox")[0]; in.In >= n || in.Frontier > 0 {
		t.Errorf("the first delivery had %d results, and finished the times before %d", in.In, in.Frontier)
	}
	s.expect(out, want...)
}

func TestRule9AQuietSiteNeedsTheClock(t *testing.T) {
	t.Parallel()
	const start = sim.Epoch * 1000
	for _, follows := range []bool{false, true} {
		out, options := ledger{}, []dataflow.Option{dataflow.IdleAfter(100 * ms)}
		if follows {
			options = append(options, dataflow.FollowClock(2*time.Second))
		}
		df := global(map[string]*feed{"eu": new(feed).add(1, start).end(), "us": new(feed)}, out, options...)
		s := newSites(t, df, "eu", "us", "hub")
		s.Wait(2300 * ms)
		s.expect(out)
		if s.Wait(time.Second); follows {
			s.expect(out, line("sum", 0, start, 1))
		} else {
			s.expect(out)
		}
	}
}

func TestRule10AKeyKeepsItsOrder(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		in, out, df := make(paced, 2), ledger{}, newDataflow()
		for i := range int64(100) {
			in[i%2] = append(in[i%2], event{i % 2, 0, i / 2})
		}
		type context = dataflow.ProcessContext[int64, int64, string]
		events := dataflow.From(df, "in", in, byEventTime(), dataflow.InSite("eu"))
		dataflow.To(dataflow.Process(dataflow.KeyBy(events, eventKey), "order", dataflow.ProcessFunction[int64, event, int64, string]{
			OnRecord: func(c *context, e event) {
				c.Emit(strconv.FormatBool(e.Value == *c.State()))
				*c.State()++
			},
		}).InSite("us"), "out", out)
		df.OutboxTasks = 3
		plan, err := df.Build()
		if err == nil {
			faults := []sim.Fault{sim.Reassign, sim.Move, sim.Partition}
			_, err = sim.Run(sim.Scenario{Seed: seed, Graph: sealed.Graph(plan).Open(), Workers: 3, Faults: faults, Count: 6, Period: period})
		}
		if err != nil || !slices.Equal(out.lines(), slices.Repeat([]string{"true"}, 100)) {
			t.Fatalf("seed %d: %v; in order: %v", seed, err, out.lines())
		}
	}
}

func TestRule10ARescaleNeedsADrainedOutbox(t *testing.T) {
	t.Parallel()
	df := forward(newDataflow(), "a", new(feed).add(5, 0), "eu", "us", ledger{})
	df.OutboxTasks = 2
	s := newSites(t, df)
	survey := func(running ...string) error {
		s.start(df, running...)
		s.settle()
		s.kill("eu")
		part := s.parts["eu"]
		store, err1 := s.State.Stores(part).Open(t.Context(), 1, 0)
		r, err2 := engine.NewRescaler(part, outbox, 2, 2, nil)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		return store.Each(func(key, value []byte) error {
			return crossing.RequireDrained(part, outbox, r).Survey(0, key, value)
		})
	}
	if err := survey("eu"); err == nil || !strings.Contains(err.Error(), "site us has not acknowledged") {
		t.Errorf("with a backlog: %v", err)
	}
	if err := survey("eu", "us"); err != nil {
		t.Errorf("without a backlog: %v", err)
	}
}

func TestRule11TheEndIsAnEntry(t *testing.T) {
	t.Parallel()
	out := ledger{}
	df := global(map[string]*feed{"eu": new(feed).add(2, 5).end()}, out)
	s := newSites(t, df, "eu")
	if s.settle(); s.phase("eu") != "running" || s.border("sum.eu.outbox").BacklogRecords != 2 {
		t.Fatalf("the sender is %s with %+v", s.phase("eu"), s.border("sum.eu.outbox"))
	}
	s.start(df, "eu", "hub")
	s.expect(out, line("sum", 0, 0, 1), line("sum", 1, 0, 1))
	s.until("both sites have ended", func() bool { return s.phase("eu") == "ended" && s.phase("hub") == "ended" })
}

func TestTheEndDoesNotWaitForTheCheckpointInterval(t *testing.T) {
	t.Parallel()
	out := ledger{}
	df := global(map[string]*feed{"eu": new(feed).add(1, 5).end()}, out)
	df.CheckpointInterval = time.Hour
	newSites(t, df, "eu", "hub").expect(out, line("sum", 0, 0, 1))
}

func TestRule12OnlyAnOrderRemovesASite(t *testing.T) {
	t.Parallel()
	eu, us, asia, out := new(feed).add(1, 5).add(1, 2000), new(feed), new(feed).add(1, 7).add(1, 2000), ledger{}
	s := newSites(t, global(map[string]*feed{"eu": eu, "us": us}, out), "eu", "us", "hub")
	s.expect(out)
	without := global(map[string]*feed{"eu": eu}, out)
	s.start(without, "hub")
	s.until("the build is refused", func() bool { return strings.Contains(s.workers["hub"][0].Stats().Reason, `"sum.us.inbox" has state`) })
	s.expect(out)
	without.Removed = []string{"sum.us.inbox"}
	s.start(without, "hub")
	s.expect(out, line("sum", 0, 0, 1))

	s.start(global(map[string]*feed{"eu": eu.end(), "asia": asia.end()}, out), "asia", "hub")
	s.expect(out, line("sum", 0, 0, 1), line("sum", 0, 2000, 2))
	if tasks := s.stage("sum"); tasks[0].Late+tasks[1].Late != 1 {
		t.Errorf("the new site's old record was not counted as late: %+v", tasks)
	}
}

func TestAReceiverWaitsAtAnEntryOfAnotherType(t *testing.T) {
	t.Parallel()
	in, out := new(feed).add(2, 0), ledger{}
	s := newSites(t, forward(newDataflow(), "a", in, "eu", "us", out), "eu", "us")
	s.expect(out, keys(2)...)
	changed := newDataflow()
	dataflow.To(dataflow.Map(dataflow.From(changed, "a", in, dataflow.InSite("eu")), eventKey), "a-out",
		numbers{out}, dataflow.InSite("us"), dataflow.Tasks(1))
	s.start(changed, "eu")
	in.events = append(in.events, event{Key: 7})
	s.until("the receiver names both types", func() bool {
		b := s.border(inbox)
		return b.Halted && strings.Contains(b.Reason, "of type int") && strings.Contains(b.Reason, "of type string")
	})
	s.expect(out, keys(2)...)
	s.start(changed, "us")
	s.expect(out, "0", "1", "7")
}

func TestAnUpgradeConvertsOpenPanesAndTheBacklog(t *testing.T) {
	t.Parallel()
	eu, out := new(feed).add(1, 5).add(1, 6).add(1, 2000), ledger{}
	narrow := newDataflow()
	events := dataflow.FromSites(narrow, "in", []string{"eu"}, func(string) dataflow.Source[event] { return eu }, byEventTime())
	sums := dataflow.Aggregate(dataflow.KeyBy(events, eventKey), "sum", dataflow.Tumbling(time.Second),
		dataflow.Sum(func(e event) int32 { return int32(e.Value) })).InSite("hub")
	dataflow.To(dataflow.Map(sums, func(dataflow.Result[int64, int32]) string { return "narrow" }), "out", out, dataflow.Tasks(1))
	s := newSites(t, narrow, "eu")
	s.until("a pane is in the outbox", func() bool { return s.border("sum.eu.outbox").BacklogRecords == 1 })
	s.settle()
	s.start(global(map[string]*feed{"eu": eu}, out), "eu", "hub")
	eu.add(1, 2001).end()
	s.expect(out, line("sum", 0, 0, 2), line("sum", 0, 2000, 2))
}

// Without the stage that combines, its open pane would be lost. With it, the inbox could not read the records in the outbox.
func TestBothEndsRefuseAChangeOfTheCombiner(t *testing.T) {
	t.Parallel()
	for _, disabled := range []bool{false, true} {
		eu, out := new(feed).add(1, 5).add(1, 2000), ledger{}
		df, changed := global(map[string]*feed{"eu": eu}, out), global(map[string]*feed{"eu": eu}, out)
		if df.DisableCombiner, changed.DisableCombiner = disabled, !disabled; !disabled {
			changed.Removed = []string{"sum.eu.combine"}
		}
		s := newSites(t, df, "eu")
		s.settle()
		s.start(df, "hub")
		s.expect(out, line("sum", 0, 0, 1))
		s.start(changed, "eu", "hub")
		s.until("both sites halt", func() bool {
			return strings.Contains(s.workers["eu"][0].Stats().Reason, `"sum.eu.outbox" has state of type`) &&
				strings.Contains(s.workers["hub"][0].Stats().Reason, `"sum.eu.inbox" has state of type`)
		})
		s.start(df, "eu", "hub")
		eu.add(1, 2001).end()
		s.expect(out, line("sum", 0, 0, 1), line("sum", 0, 2000, 2))
	}
}

func TestAnInactiveJobDrainsItsEdges(t *testing.T) {
	t.Parallel()
	in, out := new(feed).add(5, 0), ledger{}
	df := forward(newDataflow(), "a", in, "eu", "us", out)
	s := newSites(t, df, "eu")
	s.settle()
	s.start(df, "us")
	for _, p := range slices.Concat(s.workers["eu"], s.workers["us"]) {
		p.SetActive(false)
	}
	in.add(1, 0)
	if s.expect(out, keys(5)...); s.border(outbox).BacklogBytes != 0 {
		t.Errorf("the outbox has %+v", s.border(outbox))
	}
}
