// SPDX-License-Identifier: Apache-2.0

// This file holds the settings of a bolt, and what the policy remembers about it.

package autoscale

import (
	"cmp"
	"fmt"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// The defaults and limits of the settings.
const (
	DefaultTarget, minTarget, maxTarget = 0.7, 0.1, 0.8
	DefaultWindow, minWindow, maxWindow = time.Minute, 3 * time.Second, time.Hour
	MaxExecutors                        = 1024
)

// State is stored as JSON. Its times are in milliseconds since 1970.
type State struct {
	monitor.Bounds
	// Probe is the last growth, until it has been judged.
	Probe *Probe `json:"probe,omitempty"`
	// Limit is set once a growth has not helped. It is kept after its time for its number of tries.
	Limit *Limit `json:"limit,omitempty"`
	// Shrunk is when the bolt last shrank, and Regrets counts how often it has had to grow again soon afterwards.
	Shrunk  int64 `json:"shrunk,omitempty"`
	Regrets int   `json:"regrets,omitempty"`
	// Sized is the work for which it last shrank, to the size SizedTo.
	Sized   float64 `json:"sized,omitempty"`
	SizedTo int     `json:"sized_to,omitempty"`

	// calm counts the consecutive windows in which the bolt could have been smaller, and needed and peak are the most executors and
	// the most work of any of them.
	calm, needed int
	peak         float64
}

// Probe is a growth, with the bolt's share and capacity before it.
type Probe struct {
	From     int     `json:"from"`
	To       int     `json:"to"`
	Share    float64 `json:"share"`
	Capacity float64 `json:"capacity"`
}

// Limit is the size beyond which a bolt has gained too little.
type Limit struct {
	Executors int `json:"executors"`
	// Capacity is the rate that the bolt could take. The limit ends early if that rises.
	Capacity float64 `json:"capacity"`
	Until    int64   `json:"until"`
	Tries    int     `json:"tries"`
	Why      string  `json:"why"`
}

// Configure returns new settings with the missing ones taken from the old, which may be zero, or from the defaults.
func Configure(old, next monitor.Bounds) (monitor.Bounds, error) {
	b := monitor.Bounds{
		Min: cmp.Or(next.Min, old.Min, 1), Max: cmp.Or(next.Max, old.Max), Target: cmp.Or(next.Target, old.Target, DefaultTarget),
		WindowSecs: cmp.Or(next.WindowSecs, old.WindowSecs, int(DefaultWindow.Seconds())),
	}
	switch {
	case b.Max == 0:
		return b, fmt.Errorf("autoscaling needs a maximum, of up to %d executors", MaxExecutors)
	case b.Min < 1 || b.Min > b.Max || b.Max > MaxExecutors:
		return b, fmt.Errorf("the bounds must be in order and from 1 to %d executors, but are %d and %d", MaxExecutors, b.Min, b.Max)
	case !(b.Target >= minTarget && b.Target <= maxTarget):
		return b, fmt.Errorf("the target must be from %v to %v, not %v", minTarget, maxTarget, b.Target)
	case b.WindowSecs < int(minWindow.Seconds()) || b.WindowSecs > int(maxWindow.Seconds()):
		return b, fmt.Errorf("the window must be from %s to %s, not %d seconds", minWindow, maxWindow, b.WindowSecs)
	}
	return b, nil
}

// Stored returns the part of the state that survives a change of leader.
func (s State) Stored() State {
	s.calm, s.needed, s.peak = 0, 0, 0
	return s
}

// high is the load above which the busiest executor is overloaded.
func (s *State) high() float64 { return (s.Target + 1) / 2 }

// windows returns the milliseconds of n windows.
func (s *State) windows(n int) int64 { return int64(n) * int64(s.WindowSecs) * 1000 }

// patience returns the number of calm windows after which the bolt shrinks.
func (s *State) patience() int { return calmWindows << min(max(s.Regrets, 0), maxRegrets) }
