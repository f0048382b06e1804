// SPDX-License-Identifier: Apache-2.0

// This file tests when a warm-up ends, and which rows report a rate that was not steady.

package measure

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestWarmUpLastsUntilTheRateIsSteady(t *testing.T) {
	t.Parallel()
	rising := func(steps int) (rates []float64) {
		for rate := 100.0; len(rates) < steps; rate *= 1.1 {
			rates = append(rates, rate)
		}
		return rates
	}
	for name, tc := range map[string]struct {
		rates   []float64
		minimum time.Duration
		want    warmUpVerdict
	}{
		"NoRates":             {nil, 0, stillWarming},
		"FlatBeforeMinimum":   {[]float64{100, 100, 100, 100, 100}, minWarmUp, stillWarming},
		"FlatAtMinimum":       {[]float64{10, 60, 100, 100, 100, 100}, minWarmUp, rateSteady},
		"RaisedMinimum":       {[]float64{10, 60, 100, 100, 100, 100}, time.Minute, stillWarming},
		"NoiseCancelsOut":     {[]float64{10, 60, 92, 108, 110, 94}, minWarmUp, rateSteady},
		"StillRising":         {[]float64{10, 60, 100, 100, 104, 108}, minWarmUp, stillWarming},
		"StillFalling":        {[]float64{10, 60, 100, 100, 96, 92}, minWarmUp, stillWarming},
		"SteadyAfterLateRise": {[]float64{10, 50, 50, 50, 70, 100, 100, 100, 100}, minWarmUp, rateSteady},
		"Stalled":             {[]float64{10, 60, 0, 0, 0, 0}, minWarmUp, stillWarming},
		"StallsInTurns":       {[]float64{10, 60, 100, 0, 100, 0}, minWarmUp, stillWarming},
		"RisingBeforeLimit":   {rising(23), minWarmUp, stillWarming},
		"RisingAtLimit":       {rising(24), minWarmUp, rateNotSteady},
		"SteadyAtLimit":       {append(rising(20), 700, 700, 700, 700), minWarmUp, rateSteady},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := judgeWarmUp(tc.rates, tc.minimum); got != tc.want {
				t.Errorf("the verdict on %.0f is %q, want %q", tc.rates, got, tc.want)
			}
		})
	}
}

func TestRemarkOnASideReachesOnlyItsRows(t *testing.T) {
	t.Parallel()
	r := &Run{Wanted: map[string]bool{"fast-count": true, "fast-count-tuned": true, "fast-count-kept": true, "fast-json": true}}
	r.noteOnSide("fast-count", "stock", "first")
	r.noteOnSide("fast-count", "stock", "first")
	r.noteOnSide("fast-count", replicatedSide, "second")
	want := map[string]string{"fast-count": "first", "fast-count-kept": "first; second"}
	if diff := cmp.Diff(want, r.Notes); diff != "" {
		t.Errorf("the notes differ (-want +got):\n%s", diff)
	}
}
