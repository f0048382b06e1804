// SPDX-License-Identifier: Apache-2.0

package keyed

// This file tests the timers, the expiry and the cache of process functions.

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// counter emits the number of its key's records. A record with a value sets a timer for that time, on the clock that Input names.
func counter(t failer, s *Stage[string], options ProcessOptions) *driver {
	plan, in := processPlan(s, options, func(c *Call[string, int], emit func(...any)) Function[record] {
		return Function[record]{
			OnRecord: func(r record) {
				*c.State()++
				switch emit(*c.State()); {
				case r.Value != 0 && r.Input == int(eventClock):
					c.SetTimer(r.Value)
				case r.Value != 0:
					c.SetProcessingTimer(r.Value)
				}
			},
			OnTimer: func(int64) { emit("timer ", c.HasState()) },
			OnProcessingTimer: func(at int64) {
				emit("clock ", at)
				c.SetProcessingTimer(at + 100)
			},
		}
	})
	return newDriver(t, plan, in)
}

// give delivers records at once.
func (d *driver) give(records ...record) {
	d.consume(records...)
	d.flush()
	d.settle()
}

func (d *driver) advance(frontier int64) {
	d.finish(progress.Before(frontier))
	d.settle()
}

func TestEventTimersFireInOrderWhenTheFrontierPasses(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{})
	d.give(record{Key: "a", Time: 1, Value: 30}, record{Key: "b", Time: 2, Value: 20}, record{Key: "a", Time: 15, Value: 10})
	d.results = nil
	d.advance(15)
	d.expect()
	d.expectFinished(progress.Before(15))
	d.advance(31)
	if got := strings.Join(d.results, ", "); got != "a timer true @15, b timer true @20, a timer true @30" {
		t.Errorf("got %s", got)
	}
}

func TestProcessingTimersSurviveARestoreAndFireAtTheEnd(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{})
	d.give(record{Key: "a", Time: 5, Value: 100, Input: int(processingClock)})
	d.advance(50)
	d.expect("a 1 @5")
	d.checkpoint()
	d.restart()
	d.now = 99
	if d.settle(); d.status.WakeAt.UnixMilli() != 100 {
		t.Errorf("it asks to be woken at %v", d.status.WakeAt)
	}
	d.expect()
	d.now = 100
	d.settle()
	d.expect("a clock 100 @50")
	d.advance(progress.End)
	d.expect("a clock 200 @50")
	d.expectFinished(progress.All())
}

func TestStateExpiresInEventTime(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{Expiry: 10})
	d.give(record{Key: "a", Time: 0}, record{Key: "a", Time: 9})
	d.advance(19)
	d.give(record{Key: "a", Time: 19})
	d.expect("a 1 @0", "a 2 @9", "a 1 @19")

	// A timer that precedes the expiry keeps the state, and one that follows it does not.
	d.give(record{Key: "b", Time: 20, Value: 25}, record{Key: "b", Time: 40, Value: 60})
	d.checkpoint()
	d.advance(100)
	d.expect("b 1 @20", "b 2 @40", "b timer true @25", "b timer false @60")
	if d.checkpoint(); len(d.store.entries) != 2 {
		t.Errorf("the store still has %q", d.store.entries)
	}
}

func TestStateExpiresByTheClockWithoutEventTime(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{Untimed: true, Expiry: 10, ByClock: true})
	for _, d.now = range []int64{100, 109, 119} {
		d.give(record{Key: "a", Time: progress.Start})
	}
	d.expect("a 1 @0", "a 2 @0", "a 1 @0")
	d.now = 129
	d.settle()
	if d.checkpoint(); len(d.store.entries) != 1 {
		t.Errorf("the store still has %q", d.store.entries)
	}
}

func TestStateAndTimersMayBeLargerThanTheCache(t *testing.T) {
	const keys, memory = 3000, 30 << 10
	s := testStage()
	s.limits.run, s.limits.step = 16, 20
	d := counter(t, s, ProcessOptions{})
	d.memory = memory
	checkCached := func() {
		t.Helper()
		if cached := d.report().Cached; cached > 3*memory {
			t.Fatalf("%d bytes are cached", cached)
		}
	}
	var want []string
	for i := range 2 * keys {
		r := record{Key: fmt.Sprint("k", i%keys), Time: 1, Value: int64(10 + i%keys*7919%keys)}
		d.give(r)
		if want = append(want, fmt.Sprintf("%s %d @1", r.Key, 1+i/keys)); i < keys {
			want = append(want, fmt.Sprintf("%s timer true @%d", r.Key, r.Value))
		}
		if checkCached(); d.status.Dirty > memory/2 {
			d.checkpoint()
		}
	}
	d.checkpoint()
	d.restart()
	for d.advance(progress.End); !d.status.Finished.IsAll(); d.settle() {
		if checkCached(); d.status.Dirty <= memory {
			t.Fatalf("timers wait for a checkpoint without asking for one: %+v", d.status)
		}
		d.checkpoint()
	}
	d.expect(want...)
}

func TestKeysThatFitTheCacheAreNeverRead(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{Expiry: 5})
	for round := range int64(50) {
		for i := range 20 {
			d.give(record{Key: fmt.Sprint(round, "-", i), Time: 10 * round})
		}
		d.checkpoint()
		d.advance(10 * (round + 1))
	}
	if cached := d.report().Cached; d.store.reads > 0 || cached > 100*400 {
		t.Errorf("%d reads, and %d bytes cached for 20 keys", d.store.reads, cached)
	}
}
