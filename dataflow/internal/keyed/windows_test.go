// SPDX-License-Identifier: Apache-2.0

package keyed

// This file tests the progress and the costs of windows, and the exchange.

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

func countResult(key string, window progress.Range, n *int64) string {
	return group{key, window}.result(*n)
}

func countDriver(t failer, s *Stage[string], shape Shape) *driver {
	in, plan := Aggregate(s, keyOf, shape, "count", Count[record](), countResult)
	return newDriver(t, plan, in)
}

// distinct returns n records with different keys, and the time 5.
func distinct(n int) []record {
	records := make([]record, n)
	for i := range records {
		records[i] = record{Key: fmt.Sprint("k", i), Time: 5}
	}
	return records
}

func (d *driver) expectFinished(want progress.Ranges) {
	d.t.Helper()
	if !d.status.Finished.Equal(want) {
		d.t.Fatalf("the output has finished %v, want %v", d.status.Finished, want)
	}
}

func (s *store) size() (total, largest int) {
	for _, value := range s.entries {
		total, largest = total+len(value), max(largest, len(value))
	}
	return total, largest
}

func TestAWindowFiresWhileAnEarlierOneIsOpen(t *testing.T) {
	d := countDriver(t, testStage(), NewShape(10, 10, 0))
	d.consume(record{Key: "a", Time: 5}, record{Key: "a", Time: 25})
	d.finish(progress.Between(18, 33))
	if want := progress.Between(20, 30); !d.finished.Equal(want) {
		t.Errorf("the tag is %v, want %v", d.finished, want)
	}
	d.settle()
	d.expect("a {20 30} 1 @29")
	d.expectFinished(progress.Between(20, 39))

	d.checkpoint()
	d.restart()
	d.consume(record{Key: "a", Time: 26})
	d.finish(progress.Before(40))
	d.settle()
	d.expect("a {0 10} 1 @9")
	d.expectFinished(progress.Before(49))
	if late := d.report().Late; late != 1 {
		t.Errorf("%d records were late for a window that fired before the restore", late)
	}
}

func TestSessionsWaitForTheFrontierToPassTheirEnd(t *testing.T) {
	in, plan := Sessions(testStage(), keyOf, 10, "count", Count[record](), countResult)
	d := newDriver(t, plan, in)
	d.consume(record{Key: "a", Time: 0})
	d.finish(progress.Before(10).Union(progress.Between(11, 100)))
	d.settle()
	d.expectFinished(progress.Before(9))
	d.consume(record{Key: "a", Time: 10})
	d.finish(progress.Before(21))
	d.settle()
	d.expect("a {0 20} 2 @19")
	d.expectFinished(progress.Before(30))
}

func TestAPaneBetweenTwoCheckpointsIsNeverStored(t *testing.T) {
	d := countDriver(t, testStage(), NewShape(10, 10, 0))
	d.consume(distinct(100)...)
	d.finish(progress.Before(10))
	d.settle()
	d.checkpoint()
	d.checkpoint()
	if len(d.results) != 100 || d.store.writes != 1 || d.report().Cached != 0 {
		t.Errorf("%d results, %d writes, %+v", len(d.results), d.store.writes, d.report())
	}
}

func TestALargePaneIsStoredInPagesAndFiresInSteps(t *testing.T) {
	const keys, rounds = 3000, 20
	for _, memory := range []int64{1 << 30, 10 << 10} {
		s := testStage()
		s.limits.pageBytes, s.limits.step = 2<<10, 200
		d := countDriver(t, s, NewShape(10, 10, 0))
		d.memory = memory
		records := distinct(keys)
		for range rounds {
			d.consume(records...)
			d.checkpoint()
		}
		total, largest := d.store.size()
		if cached := d.report().Cached; d.store.writes > keys*rounds/20 || total > 4*7*keys || largest > 4<<10 || cached > memory {
			t.Errorf("memory %d: %d writes, %d bytes stored, at most %d in an entry, %d cached", memory, d.store.writes, total, largest, cached)
		}
		if fits := memory > 1<<20; fits != (d.store.reads == 0) {
			t.Errorf("memory %d: %d reads", memory, d.store.reads)
		}
		d.finish(progress.All())
		if d.step(); !d.status.More || len(d.results) > keys/3 {
			t.Errorf("memory %d: the first step emitted %d results", memory, len(d.results))
		}
		d.checkpoint()
		d.restart()
		if cached := d.report().Cached; cached != 0 {
			t.Errorf("a restore loaded %d bytes", cached)
		}
		d.settle()
		var want []string
		for _, r := range records {
			want = append(want, fmt.Sprintf("%s {0 10} %d @9", r.Key, rounds))
		}
		d.expect(want...)
	}
}

func TestFewUpdatesDoNotRewriteALargePane(t *testing.T) {
	d := countDriver(t, testStage(), NewShape(10, 10, 0))
	d.consume(distinct(5000)...)
	d.checkpoint()
	written := 0
	for range 100 {
		d.consume(record{Key: "k1", Time: 5})
		d.snapshot()
		for _, value := range d.store.pending {
			written += len(value)
		}
		d.commit()
	}
	if total, _ := d.store.size(); written > 2*total {
		t.Errorf("100 updates wrote %d bytes to a pane of %d", written, total)
	}
}

func TestTheCombinerSwitchesOffAndTriesAgain(t *testing.T) {
	s := testStage()
	s.limits.combinerSample = 100
	d := countDriver(t, s, NewShape(10, 10, 0))
	hot := make([]record, 100)
	rows := func(records []record) int {
		d.sent = 0
		d.consume(records...)
		d.flush()
		return d.sent
	}
	rows(distinct(100))
	for range bypassFactor {
		if n := rows(hot); n != 100 {
			t.Fatalf("a combiner that saved nothing was used again at once, and sent %d rows", n)
		}
	}
	for range 300 {
		if n := rows(hot); n != 1 {
			t.Fatalf("the combiner sent %d rows for one key", n)
		}
	}
	d.combine = false
	if d.restart(); rows(hot) != 100 {
		t.Error("a disabled combiner was used")
	}
}

func TestPanicsNameTheRecord(t *testing.T) {
	records, times := []record{{Key: "good"}, {Key: "bad"}}, []int64{1, 2}
	check := func(r record) int64 {
		if r.Key == "bad" {
			panic("boom")
		}
		return 0
	}
	shape := NewShape(10, 10, 0)
	inKey, plan := Aggregate(testStage(), func(r record) string { return fmt.Sprint("k", check(r)) }, shape, "", Count[record](), countResult)
	inValue, _ := Aggregate(testStage(), keyOf, shape, "", Sum(check), countResult)
	inAdd, _ := Aggregate(testStage(), keyOf, shape, "", Custom(func(_ int64, r record) int64 { return check(r) }, nil), countResult)
	for _, in := range []Input[record]{inKey, inValue, inAdd} {
		err := newDriver(t, plan, in).senders[0].Consume(records, times)
		if err == nil || err.Error() != "panic on {bad 0 0 0}: boom" {
			t.Errorf("got %v", err)
		}
	}
}

func TestWhatCannotWorkIsAClearError(t *testing.T) {
	d := countDriver(t, testStage(), NewShape(10, 10, 0))
	if err := d.senders[0].Consume([]record{{}}, []int64{math.MaxInt64 - 1}); err == nil || !strings.Contains(err.Error(), "milliseconds") {
		t.Errorf("a time that would overflow gave %v", err)
	}

	d.consume(record{Key: "a"})
	d.checkpoint()
	d.restart()
	clear(d.store.entries)
	if _, err := d.operator.Step(progress.All()); err == nil || !strings.Contains(err.Error(), "missing") {
		t.Errorf("a lost segment gave %v", err)
	}

	d.store.entries["x"] = []byte{1}
	if err := d.create(d, nil).Open(t.Context()); !errors.Is(err, errMalformed) {
		t.Errorf("an unknown entry gave %v", err)
	}

	in, plan := Sessions(testStage(), keyOf, 10, "count", Count[record](), countResult)
	d = newDriver(t, plan, in)
	d.consume(record{Key: strings.Repeat("x", maxKeyBytes)})
	d.flush()
	if err := d.operator.Snapshot(1, &stateapi.Batch{}); !errors.Is(err, graph.ErrHalted) || !strings.Contains(err.Error(), "a key must have less than") {
		t.Errorf("a long key gave %.300v", err)
	}

	owner := "hot"
	if err := putState(nil, nil, make([]byte, maxValueBytes+1), &owner); !errors.Is(err, graph.ErrHalted) || !strings.Contains(err.Error(), "key hot has 64 MiB") {
		t.Errorf("a large state gave %v", err)
	}
}

func TestTheMeanOfIntegersDoesNotOverflow(t *testing.T) {
	for _, value := range []int64{math.MaxInt64, math.MinInt64, -3} {
		fold, accs, sum := Mean(valueOf), make([]Moments, 4), make([]Moments, 1)
		fold.lift(accs, []record{{Value: value}, {Value: value}, {Value: value}, {Value: value}})
		fold.merge(sum, []slot{freshSlot, 0, 0, 0}, accs, nil)
		if got := MeanOf(sum[0]); got != float64(value) {
			t.Errorf("the mean of four times %d is %v", value, got)
		}
	}
}

func TestKeyTextsDifferWhereKeysDo(t *testing.T) {
	type pair struct{ a, b string }
	for want, key := range map[string]any{
		"a b": "a b", "-1": int8(-1), `"a,",""`: pair{"a,", ""}, `"a",","`: pair{"a", ","}, "1,2": [2]byte{1, 2}, "true": true, "": struct{}{},
	} {
		if got := KeyText(key); got != want {
			t.Errorf("the text of %#v is %s, want %s", key, got, want)
		}
	}
}
