// SPDX-License-Identifier: Apache-2.0

// This file runs the cases for a time to live.

package statetest

import (
	_ "embed"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

//go:embed testdata/expiry.json
var expiryScript []byte

// Clock is a clock that moves only when it is told to. Its zero value shows the beginning of 2030.
type Clock struct{ elapsed, adjusted atomic.Int64 }

// Wall returns the time of day.
func (c *Clock) Wall() time.Time {
	return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Add(c.Elapsed() + time.Duration(c.adjusted.Load()))
}

// Elapsed returns the time that has passed.
func (c *Clock) Elapsed() time.Duration { return time.Duration(c.elapsed.Load()) }

// Pass lets time pass.
func (c *Clock) Pass(d time.Duration) { c.elapsed.Add(int64(d)) }

// Adjust sets the time of day forward or back, without letting time pass.
func (c *Clock) Adjust(d time.Duration) { c.adjusted.Add(int64(d)) }

// ExpiryBed is a Bed whose client supports a time to live.
type ExpiryBed interface {
	Bed
	// OpenExpiring is like Open, for a client with these settings and this clock. A duration of 0 is not set.
	OpenExpiring(d stateapi.Definition, ttl, maxGap time.Duration, clock *Clock) (stateapi.State, error)
}

// RunExpiry runs the cases for a time to live, each as a subtest.
func RunExpiry(t *testing.T, bed ExpiryBed) {
	t.Helper()
	cases, err := parse(expiryScript)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		t.Run(fmt.Sprintf("expiry %02d %s", c.Number, c.Name), func(t *testing.T) { Play(t, bed, c) })
	}
}

// openWith opens a state with a step's time to live and the case's clock, if the bed supports them.
func (p *player) openWith(d stateapi.Definition, s Step) (stateapi.State, error) {
	if bed, ok := p.bed.(ExpiryBed); ok {
		return bed.OpenExpiring(d, time.Duration(s.TTL)*time.Second, time.Duration(s.MaxGap)*time.Second, &p.clock)
	}
	if s.TTL != 0 {
		return nil, errors.New("this bed has no time to live")
	}
	return p.bed.Open(d)
}
