// SPDX-License-Identifier: Apache-2.0

// This file simulates a lane in front of bolts that queue or hold their tuples, with steady input and with an hour's backlog.

package border

import (
	"fmt"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/tuple"
)

const (
	simTimeout = 30 * time.Second
	simCredit  = 8000 // tuples
)

// simTuple is a delivered tuple. The acker forgets its tree after two timeouts.
type simTuple struct {
	root        int64
	deliveredAt time.Duration
}

// simBolt takes tuples from its executor's queue, and acks them in the order of their arrival.
type simBolt struct {
	// rate is the steady input in each tick, which the bolt can keep up with.
	rate float64
	// filters is set if a bolt in front of the simulated bolt acks every tenth tuple at once.
	filters bool
	// takes returns how many tuples the bolt can take from its queue in a tick. If it is nil, the bolt takes all.
	takes func(now time.Duration) int
	// acks returns how many of the tuples that the bolt has taken it acks in a tick.
	acks func(now time.Duration, taken []simTuple) int
}

func every(period time.Duration, count int) func(time.Duration) int {
	return func(now time.Duration) int {
		if now%period == 0 {
			return count
		}
		return 0
	}
}

func simBolts() map[string]simBolt {
	all := func(_ time.Duration, taken []simTuple) int { return len(taken) }
	batchOf10000 := func(_ time.Duration, taken []simTuple) int { return len(taken) / 10_000 * 10_000 }
	ownQueue := func(period time.Duration, count int) func(time.Duration, []simTuple) int {
		return func(now time.Duration, _ []simTuple) int { return every(period, count)(now) }
	}
	window := func(length, slide time.Duration) func(time.Duration, []simTuple) int {
		return func(now time.Duration, taken []simTuple) (expired int) {
			for now%slide == 0 && expired < len(taken) && now-taken[expired].deliveredAt >= length {
				expired++
			}
			return expired
		}
	}
	return map[string]simBolt{
		"acks at once":             {rate: 2, acks: all},
		"a second for a tuple":     {rate: 0.05, takes: every(time.Second, 1), acks: all},
		"a slow queue of its own":  {rate: 0.05, acks: ownQueue(time.Second, 1)},
		"a quick queue of its own": {rate: 2, acks: ownQueue(tick, 4)},
		"a sliding window of 20 s": {rate: 5, acks: window(20*time.Second, time.Second)},
		"a tumbling window":        {rate: 5, acks: window(10*time.Second, 10*time.Second)},
		"acks on a tick":           {rate: 5, acks: window(0, 15*time.Second)},
		"a batch behind a filter":  {rate: 40, filters: true, acks: batchOf10000},
		"a batch of 10,000":        {rate: 40, acks: batchOf10000},
	}
}

// laneSim is a border with one bolt, which is task 3, or task 5 behind a quick bolt.
type laneSim struct {
	*Border
	in            *receiver
	bolt          simBolt
	task          int32
	queue, taken  []simTuple
	arrived, acks int
}

func newLaneSim(bolt simBolt, behind bool) *laneSim {
	record := words()
	record.Receivers = map[string][]string{"bolt": {"tally"}}
	s := &laneSim{Border: New(Config{Site: "us", Span: record}, zap.NewNop()), in: &receiver{channel: fromEU}, bolt: bolt, task: 3}
	if behind {
		s.task = 5
	}
	return s
}

// arriveUpTo queues tuples until a total has arrived, as far as a channel's credit would allow.
func (s *laneSim) arriveUpTo(total int) {
	for s.arrived < total && s.waiting() < simCredit {
		b := &batch{from: s.in, tuples: make([]deliveryRecord, min(total-s.arrived, batchTuples))}
		for i := range b.tuples {
			b.tuples[i].task = 3
		}
		s.arrived += len(b.tuples)
		s.in.batches = append(s.in.batches, b)
		s.trees.add(b)
	}
}

func (s *laneSim) waiting() int { return len(s.trees.lanes[3].queue) - s.trees.lanes[3].head }

func (s *laneSim) step(now time.Duration) {
	s.trees.expire(s.in, now, false)
	s.trees.adapt(now, s.queueReports)
	var filtered []simTuple
	s.trees.deliver(now, func(r ref) stage {
		if s.bolt.filters && r.index%10 == 0 {
			filtered = append(filtered, simTuple{r.root(), now})
		} else {
			s.queue = append(s.queue, simTuple{r.root(), now})
		}
		return pending
	})
	count := len(s.queue)
	if s.bolt.takes != nil {
		count = min(count, s.bolt.takes(now))
	}
	s.taken = append(s.taken, s.queue[:count]...)
	s.queue = s.queue[count:]
	count = min(s.bolt.acks(now, s.taken), len(s.taken))
	for _, acked := range append(filtered, s.taken[:count]...) {
		if now-acked.deliveredAt < 2*simTimeout && s.trees.handleAnswer(answer{root: acked.root, stream: tuple.AckStream}, now) {
			s.acks++
		}
	}
	s.taken = s.taken[count:]
	if now%(6*time.Second) == 0 {
		fill := map[int32]float64{-1: 0, 3: 0, 5: 0}
		fill[s.task] = float64(len(s.queue)) / 32768
		s.queueReports.note(fill, now)
	}
}

func TestNoBoltStallsOrDrowns(t *testing.T) {
	t.Parallel()
	const half = 30 * time.Minute
	for name, bolt := range simBolts() {
		for _, backlog := range []time.Duration{0, time.Hour} {
			for _, behind := range []bool{false, true} {
				if behind && bolt.takes == nil { // Its queue is always empty, so its place makes no difference.
					continue
				}
				t.Run(fmt.Sprintf("%s, backlog %v, behind a bolt %t", name, backlog, behind), func(t *testing.T) {
					s := newLaneSim(bolt, behind)
					var acks, repeats int // in the first half
					for now := tick; now <= 2*half; now += tick {
						s.arriveUpTo(int(bolt.rate * float64((now+backlog)/tick)))
						s.step(now)
						if now == half {
							acks = s.acks
							repeats = int(s.in.repeats)
						}
					}
					input := int(bolt.rate * float64(half/tick))
					if got := s.acks - acks; got < input*95/100 {
						t.Errorf("the second half has %d acks for %d new tuples", got, input)
					}
					if got := int(s.in.repeats) - repeats; got > input/50 {
						t.Errorf("the second half has %d repeats for %d new tuples", got, input)
					}
				})
			}
		}
	}
}

func TestAWindowRepeatsNothingAndCatchesUp(t *testing.T) {
	t.Parallel()
	s := newLaneSim(simBolts()["a tumbling window"], false)
	for now := tick; now <= time.Minute; now += tick {
		s.arriveUpTo(int(now / (100 * time.Microsecond)))
		s.step(now)
	}
	if waiting := s.waiting(); waiting > 0 {
		t.Errorf("%d or more tuples still wait after a minute", waiting)
	}
	if s.in.repeats > 0 {
		t.Errorf("%d tuples were repeated", s.in.repeats)
	}
}

// TestASinkRecoversFromAnOutage stops a bolt with a queue of its own for five minutes of its backlog, during which it looks like a
// window.
func TestASinkRecoversFromAnOutage(t *testing.T) {
	t.Parallel()
	s := newLaneSim(simBolt{acks: func(now time.Duration, _ []simTuple) int {
		if now > time.Minute && now < 6*time.Minute {
			return 0
		}
		return 20
	}}, false)
	for now := tick; now <= time.Hour; now += tick {
		s.arriveUpTo(int(10 * (now + 10*time.Minute) / tick))
		s.step(now)
	}
	if open := s.arrived - s.acks; open > 100 {
		t.Errorf("%d of %d tuples are not acked", open, s.arrived)
	}
}
