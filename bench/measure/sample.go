// SPDX-License-Identifier: Apache-2.0

// This file chooses the number of events for a sample of a dataflow's rate, so that the sample covers enough checkpoints.

package measure

import (
	"cmp"
	"fmt"
	"time"

	"github.com/gust-stream/gust/bench/rig"
)

// The lengths of runs, in seconds.
const (
	// minSample is ten times the checkpoint interval of all jobs. A sample is planned for aimedSample, because its rate is only estimated.
	minSample, aimedSample = 10.0, 12.0
	// A trial that is shorter than minTrial says too little about the rate. The next is planned for at least aimedTrial.
	minTrial, aimedTrial = 1.2, 2.0
)

// maxRuns limits the runs for one sample.
const maxRuns = 12

// sampling describes how to take a sample. The runs before the sample are trials, which also warm up a JVM.
type sampling struct {
	// least is the fewest events that the sample may have. first is the number for the first run, by default an eighth of that.
	least, first int64
	// warmUp is the least time that the trials must take together.
	warmUp time.Duration
}

// runner runs a job with a number of events. It sets Outcome.Events if it has used another number.
type runner func(events int64) (rig.Outcome, error)

// take returns the first run after the warm-up that has enough events and lasts long enough.
func (s sampling) take(run runner) (o rig.Outcome, err error) {
	events, cold := cmp.Or(s.first, whole(float64(s.least)/8)), s.warmUp.Seconds()
	for range maxRuns {
		if o, err = run(events); err != nil {
			return o, err
		}
		o.Events = cmp.Or(o.Events, float64(events))
		if cold <= 0 && o.Events >= float64(s.least) && o.Seconds >= minSample {
			return o, nil
		}
		rate := o.Events / max(o.Seconds, 0.01)
		if cold -= o.Seconds; cold > 0 || o.Seconds < minTrial {
			events = whole(rate * max(1.2*cold, aimedTrial))
		} else {
			events = max(whole(rate*aimedSample), s.least)
		}
	}
	return o, fmt.Errorf("none of %d runs has lasted %g s after the warm-up; the last had %.0f events and took %.1f s", maxRuns, minSample, o.Events, o.Seconds)
}

// whole returns a number of events that is divisible among sources and Nexmark's epochs.
func whole(events float64) int64 { return max(int64(events)/100, 1) * 100 }
