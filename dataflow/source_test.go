// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file tests the rules by which a source finishes event time, and its checkpoints.

import (
	"errors"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// rigTimed runs a source whose records are their own times, with a bound of 10 ms.
func rigTimed(t *testing.T, source *fakeSource, options ...Option) (r *rig, onTime, late *[]int64) {
	t.Helper()
	df := New("job")
	s := From(df, "in", source, append(options, EventTime(time.UnixMilli, 10*time.Millisecond))...)
	onTime, late = rigCollect(s, "out"), rigCollect(Late(s), "late")
	return newRig(t, df), onTime, late
}

func TestLatenessIsDecidedByTheRecordsOwnSplit(t *testing.T) {
	source := newFakeSource("a", "b")
	r, onTime, late := rigTimed(t, source)
	source.add("a", 100, 90, 89, 200, 189, 188, 190)
	r.expect(nil, nil)
	source.add("b", 50, 60, "mark 70", 69, 70)
	r.expect(nil, progress.Before(70))
	rigEqual(t, *onTime, []int64{100, 90, 200, 190, 50, 60, 70})
	rigEqual(t, *late, []int64{89, 189, 188, 69})
	rigEqual(t, []int64{r.report().In, r.report().Late}, []int64{11, 4})
	source.add("b", "end")
	r.expect(nil, progress.Before(190))
	source.add("a", "end")
	r.expect(nil, progress.All())
}

func TestABackFillHoldsOnlyItsRange(t *testing.T) {
	source := newFakeSource("live")
	source.list(Split{ID: "old", From: time.UnixMilli(100), To: time.UnixMilli(200)})
	r, _, late := rigTimed(t, source)
	source.add("live", 1000, 1010)
	source.add("old", 120, 130, 200, 99)
	r.expect(nil, progress.Before(120).Union(progress.Between(200, 1000)))
	rigEqual(t, *late, []int64{200, 99})
}

func TestIdleSplitsInheritAndWake(t *testing.T) {
	source := newFakeSource("a", "b")
	r, onTime, late := rigTimed(t, source, IdleAfter(time.Minute))
	source.add("a", 100, 110)
	if status := r.expect(progress.Before(5000), nil); !status.WakeAt.Equal(r.now.Add(time.Minute)) || status.Idle {
		t.Fatalf("status %+v", status)
	}
	r.now = r.now.Add(time.Minute)
	source.add("a", 120)
	r.expect(progress.Before(5000), progress.Before(110))
	r.now = r.now.Add(time.Minute)
	// The second range is the future that a back-fill has finished.
	if !r.expect(progress.Before(500).Union(progress.Between(900, progress.End)), progress.Before(500)).Idle {
		t.Fatal("the task is not idle")
	}
	source.add("b", 499, 950)
	if r.expect(progress.Before(5000), progress.Before(940)).Idle {
		t.Fatal("the task is still idle")
	}
	rigEqual(t, *onTime, []int64{100, 110, 120, 950})
	rigEqual(t, *late, []int64{499})
}

func TestASplitThatIsFoundLaterInherits(t *testing.T) {
	source := newFakeSource("a")
	source.info.Discover = time.Minute
	r, onTime, late := rigTimed(t, source)
	source.add("a", 100, 110, "end")
	r.expect(nil, progress.Before(100))
	source.list(Split{ID: "b"})
	source.add("b", 99, 100)
	r.now = r.now.Add(time.Minute)
	r.step(nil)
	<-r.woken
	r.step(nil)
	rigEqual(t, source.assigned, []Split{{ID: "a"}, {ID: "b", Added: true}})
	rigEqual(t, *onTime, []int64{100, 110, 100})
	rigEqual(t, *late, []int64{99})
}

func TestASourceContinuesFromItsCheckpoint(t *testing.T) {
	source := newFakeSource("a", "done")
	r, onTime, late := rigTimed(t, source)
	source.add("a", 100, 110)
	source.add("done", 1, "end")
	r.step(nil)
	r.checkpoint(1)
	rigEqual(t, source.committed, map[string][]byte{"a": []byte("2"), "done": []byte("2")})
	source.add("a", 99, 300)
	r.step(nil)
	// A split that is no longer listed must not be forgotten.
	source.splits, *onTime, *late = source.splits[1:], nil, nil
	source.list(Split{ID: "new"})
	source.add("new", 98)
	r.must(r.restart())
	r.expect(nil, progress.Before(100))
	rigEqual(t, *onTime, []int64{300})
	rigEqual(t, *late, []int64{99, 98})

	r.tasks[0].state["sa"] = r.tasks[0].state["sa"][:3]
	rigFails(t, r.restart(), `source "in"`, `"sa" is damaged`)
}

func TestASplitBelongsToOneTask(t *testing.T) {
	source := newFakeSource("mine")
	source.list(Split{ID: "other", Number: 1})
	r, _, _ := rigTimed(t, source, Tasks(2))
	rigEqual(t, source.assigned, []Split{{ID: "mine"}})
	r.checkpoint(1)
	source.splits[0].Number = 3
	rigFails(t, r.restart(), `split "mine"`, "number has changed")
}

func TestAFutureTimestampClosesNothing(t *testing.T) {
	source := newFakeSource("a")
	r, _, late := rigTimed(t, source)
	source.add("a", 100, r.now.UnixMilli(), 110, 120)
	r.expect(nil, progress.Before(110))
	rigEqual(t, *late, nil)
	rigEqual(t, r.report().Future, 1)
}

func TestALoneRecordIsBelievedAfterAWhile(t *testing.T) {
	source := newFakeSource("a")
	r, _, _ := rigTimed(t, source)
	source.add("a", 100)
	r.now = r.expect(nil, nil).WakeAt
	r.expect(nil, progress.Before(90))
}

func TestRecordsThatCannotBeDecoded(t *testing.T) {
	source := newFakeSource("a")
	source.add("a", 1, "{oops", 2)
	df := New("job")
	s := From(df, "in", source)
	good := rigCollect(s, "out")
	_, err := newRig(t, df).try(nil)
	if rigFails(t, err, `source "in"`, `offset 1 of split "a"`, "{oops"); !errors.Is(err, engine.ErrHalted) {
		t.Error("the error does not halt the job")
	}

	bad := rigCollect(Rejected(s), "bad")
	newRig(t, df).step(nil)
	rigEqual(t, *good, []int64{1, 2})
	if len(*bad) != 1 || (*bad)[0].Reason == "" {
		t.Fatalf("rejected %+v", *bad)
	}
	rigEqual(t, (*bad)[0], BadRecord{Split: "a", Offset: 1, Data: []byte("{oops"), Reason: (*bad)[0].Reason})
}

func TestAPanicInEventTimeNamesTheDecodedRecord(t *testing.T) {
	source, df := newFakeSource("a"), New("job")
	source.add("a", 42)
	Discard(From(df, "in", source, EventTime(func(int64) time.Time { panic("boom") }, 0)))
	_, err := newRig(t, df).try(nil)
	rigFails(t, err, `split "a", offset 0`, "on the record 42: boom")
}

func TestAGeneratorDividesItsCountAndReplays(t *testing.T) {
	df := New("job")
	got := rigCollect(From(df, "in", Generate(3, 10_001, func(split int, first int64, values, times []int64) {
		for i := range values {
			values[i], times[i] = (first+int64(i))*3+int64(split), first
		}
	}), Tasks(1), OutOfOrderness(0)), "out")
	r := newRig(t, df)
	for range 5 {
		_, err := r.tasks[0].operator.Step(nil)
		r.must(errors.Join(err, r.tasks[0].operator.Flush(0)))
	}
	r.checkpoint(1)
	before := len(*got)
	r.step(nil)
	*got = (*got)[:before]
	r.must(r.restart())
	r.expect(nil, progress.All())
	seen := make([]bool, 10_001)
	for _, v := range *got {
		if seen[v] {
			t.Fatalf("%d came twice", v)
		}
		seen[v] = true
	}
	if len(*got) != len(seen) || before == 0 || before == len(seen) {
		t.Fatalf("%d records, %d of them before the checkpoint", len(*got), before)
	}
}

// Two files appear together. One task finds the newer one, and the other task must not hear of it before it has found the older one.
func TestProgressWaitsForTheListingsOfOtherTasks(t *testing.T) {
	source := newFakeSource()
	source.info.Discover = time.Minute
	r, onTime, _ := rigTimed(t, source, Tasks(2))
	r.expect(progress.Before(10), progress.Before(10))
	source.list(Split{ID: "a"})
	source.add("a", 100, 110, "end")
	r.now = r.now.Add(time.Minute)
	func() {
		source.mu.Lock() // The listing takes a while.
		defer source.mu.Unlock()
		r.expect(progress.Before(20), progress.Before(10))
		r.expect(progress.Before(5000), progress.Before(10))
	}()
	<-r.woken
	r.now = r.expect(progress.Before(5000), progress.Before(10)).WakeAt
	rigEqual(t, *onTime, []int64{100, 110})
	r.expect(progress.Before(5000), progress.Before(5000))
}

func TestASplitFarAheadWaitsOnlyForOneThatDelivers(t *testing.T) {
	const count, day = 20_000, 86_400_000
	df := New("job")
	got := rigCollect(From(df, "in", Generate(2, 2*count, func(split int, first int64, values, times []int64) {
		for i := range values {
			values[i], times[i] = int64(split), int64(split)*day+first
		}
	}), Tasks(1), OutOfOrderness(0)), "out")
	newRig(t, df).expect(nil, progress.All())
	var ahead int64
	for _, split := range (*got)[:count] {
		ahead += split
	}
	if len(*got) != 2*count || ahead > stepRecords {
		t.Errorf("%d records, and %d of the second day in the first half", len(*got), ahead)
	}
}

func TestDroppedRecordsAreReportedWithTheirSplit(t *testing.T) {
	source, df := newFakeSource("a", "b"), New("job")
	Discard(From(df, "in", source, EventTime(time.UnixMilli, 0)))
	r := newRig(t, df)
	var reports []error
	r.graph = ambient.Surround(r.graph, ambient.Worker{}, func(_, _ int, err error) { reports = append(reports, err) })
	r.must(r.restart())
	source.add("b", 100, 110, 50, 60)
	r.step(nil)
	rigEqual(t, len(reports), 1)
	rigFails(t, reports[0], `split "b"`)
}
