// SPDX-License-Identifier: Apache-2.0

package keyed

// This file compares the windows of late records with a reference, through restarts and rescales.

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

func TestStragglersEnterExactlyTheirOpenWindows(t *testing.T) {
	for seed := range uint64(200) {
		random, s := rand.New(rand.NewPCG(seed, 0)), testStage()
		s.limits.step = 1 + random.IntN(3)
		slide := 1 + random.Int64N(6)
		shape := NewShape(slide+random.Int64N(20), slide, random.Int64N(5))
		create := func() *driver { return countDriver(t, s, shape) }
		d, counts := create(), map[group]int64{}
		for now := int64(-60); now < 60; now += random.Int64N(8) {
			r, finished := record{Key: string(rune('a' + random.IntN(3))), Time: now + 5 - random.Int64N(30)}, progress.Before(now)
			for start := shape.lastStart(r.Time); start+shape.size > r.Time; start -= slide {
				if start+shape.size > now {
					counts[group{r.Key, progress.Range{From: start, To: start + shape.size}}]++
				}
			}
			if d.wire = random.IntN(2) == 0; !shape.round(finished).Contains(r.Time) {
				d.consume(r)
			} else {
				for _, at := range d.inputs[0].Stragglers(r.Time, finished) {
					d.must(d.senders[0].Consume([]record{r}, []int64{at}))
				}
			}
			switch random.IntN(6) {
			case 0, 1:
				d.finish(finished)
				d.step()
			case 2:
				d.checkpoint()
				d.restart()
			case 3:
				if next, err := rescaleDrivers(s, []*driver{d}, 1, create); !errors.Is(err, errFiring) {
					d.must(err)
					d = next[0]
				}
			}
		}
		d.finish(progress.All())
		d.settle()
		var want []string
		for g, n := range counts {
			want = append(want, fmt.Sprintf("%s @%d", g.result(n), g.window.To-1))
		}
		d.expect(want...)
		if d.checkpoint(); len(d.store.entries) > 2 {
			t.Fatalf("the seed %d leaves %d entries", seed, len(d.store.entries))
		}
	}
}
