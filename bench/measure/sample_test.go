// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of a sample's size against simulated engines.

package measure

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/bench/rig"
)

func TestSampleLastsTenIntervals(t *testing.T) {
	steady := func(float64) float64 { return 1e6 }
	for name, c := range map[string]struct {
		sampling
		// rate gives the events in a second, after the engine has run for some seconds.
		rate func(busy float64) float64
		// limit bounds the seconds of all runs.
		limit float64
	}{
		"fast":        {sampling{least: 1e5}, steady, 15},
		"slow":        {sampling{least: 4e7}, steady, 46},
		"known size":  {sampling{least: 1e5, first: 11e6}, steady, 11},
		"just short":  {sampling{least: 1e5, first: 9.9e6}, steady, 22},
		"warming up":  {sampling{least: 1e6, warmUp: 5 * time.Second}, func(busy float64) float64 { return min(2e5+busy*3e5, 1e6) }, 21},
		"speeding up": {sampling{least: 1e6}, func(busy float64) float64 { return 1e6 * float64(1+min(int(busy), 1)) }, 21},
	} {
		var busy float64
		o, err := c.take(func(events int64) (rig.Outcome, error) {
			seconds := float64(events) / c.rate(busy)
			busy += seconds
			return rig.Outcome{Seconds: seconds}, nil
		})
		if err != nil || o.Seconds < minSample || o.Events < float64(c.least) || busy-o.Seconds < c.warmUp.Seconds() || busy > c.limit {
			t.Errorf("%s: got the sample %+v after %.1f s in all, and the error %v", name, o, busy, err)
		}
	}
	if _, err := (sampling{least: 100}).take(func(int64) (rig.Outcome, error) { return rig.Outcome{Seconds: 9}, nil }); err == nil {
		t.Error("a run of 9 s was accepted")
	}
}
