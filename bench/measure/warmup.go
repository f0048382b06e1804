// SPDX-License-Identifier: Apache-2.0

// This file warms a Java worker up until its rate is steady, so that no sample is taken while Java's compiler still changes the rate.

package measure

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/bench/rig"
)

const (
	// minWarmUp is the shortest warm-up. A rate can look steady earlier, while the busiest methods still wait for the optimizing compiler.
	minWarmUp = 30 * time.Second
	// maxExtraWarmUp is how much longer than its minimum a warm-up may last. A frozen side must not reach its timeouts of 600 s while
	// three other sides warm up.
	maxExtraWarmUp = 90 * time.Second
	// warmUpStep is the time that one rate covers.
	warmUpStep = 5 * time.Second
	// A rate is steady if its mean over the last steadySteps steps is within steadyTolerance of its mean over as many steps before them.
	steadySteps     = 2
	steadyTolerance = 0.05
)

// warmUpVerdict says whether a warm-up ends, and why.
type warmUpVerdict string

const (
	stillWarming  warmUpVerdict = "still warming up"
	rateSteady    warmUpVerdict = "steady"
	rateNotSteady warmUpVerdict = "not steady"
)

// judgeWarmUp decides on a warm-up from the rates of all its steps so far.
func judgeWarmUp(rates []float64, minimum time.Duration) warmUpVerdict {
	elapsed := time.Duration(len(rates)) * warmUpStep
	switch {
	case elapsed < minimum:
		return stillWarming
	case isSteady(rates):
		return rateSteady
	case elapsed < minimum+maxExtraWarmUp:
		return stillWarming
	default:
		return rateNotSteady
	}
}

// isSteady reports whether the latest rates agree with the rates before them. A worker that has stalled for a step is not steady.
func isSteady(rates []float64) bool {
	if len(rates) < 2*steadySteps {
		return false
	}
	compared := rates[len(rates)-2*steadySteps:]
	if slices.Contains(compared, 0) {
		return false
	}
	var earlier, later float64
	for i := range steadySteps {
		earlier += compared[i]
		later += compared[steadySteps+i]
	}
	return math.Abs(later-earlier) <= steadyTolerance*earlier
}

// shortestWarmUp returns the minimum of a warm-up, which the command line can raise.
func (r *Run) shortestWarmUp() time.Duration { return max(r.WarmUp, minWarmUp) }

// warmUp waits until a component's rate is steady. If the warm-up reaches its limit first, the report says so for the rows that use this
// side of the job.
func (r *Run) warmUp(ctx context.Context, c *rig.Cluster, topology, component, job, side string) error {
	var rates []float64
	verdict := stillWarming
	for verdict == stillWarming {
		rate, err := rateOfNextStep(ctx, c, topology, component)
		if err != nil {
			return err
		}
		rates = append(rates, rate)
		verdict = judgeWarmUp(rates, r.shortestWarmUp())
	}
	took := time.Duration(len(rates)) * warmUpStep
	outcome := fmt.Sprintf("the rate of the side %q was %s after a warm-up of %.0f s", side, verdict, took.Seconds())
	r.Say("%s: %s: %.0f", job, outcome, rates)
	if verdict == rateNotSteady {
		r.noteOnSide(job, side, outcome)
	}
	return nil
}

// rateOfNextStep waits for one step, and returns the rate of all of a component's tasks in it. Unlike in a sample, a stall is no error.
func rateOfNextStep(ctx context.Context, c *rig.Cluster, topology, component string) (float64, error) {
	from := time.Now()
	if err := pause(ctx, warmUpStep); err != nil {
		return 0, err
	}
	to := time.Now()
	ledgers, err := c.Ledgers(topology, component)
	var count int64
	for _, l := range ledgers {
		count += countAt(l.Marks, to) - countAt(l.Marks, from)
	}
	return float64(count) / to.Sub(from).Seconds(), err
}

// noteOnSide adds a remark to each row that uses one side of a job. The name of a series begins with its job and ends with its side.
func (r *Run) noteOnSide(job, side, remark string) {
	isOfSide := func(series string) bool { return strings.HasPrefix(series, job) && strings.HasSuffix(series, " "+side) }
	for _, row := range r.Rows(Groups()) {
		if !isOfSide(row.Stock) && !isOfSide(row.Gust) {
			continue
		}
		switch earlier := r.Notes[row.ID]; {
		case earlier == "":
			r.note(row.ID, "%s", remark)
		case !strings.Contains(earlier, remark):
			r.note(row.ID, "%s; %s", earlier, remark)
		}
	}
}
