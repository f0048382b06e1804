// SPDX-License-Identifier: Apache-2.0

// This file defines the advice on a bolt's parallelism, and the call that lets Nimbus follow it.

package monitor

import "github.com/gust-stream/gust/thrift/extension"

// Bounds are the settings of autoscaling for one bolt.
type Bounds struct {
	// Min and Max limit its number of executors.
	Min int `json:"min"`
	Max int `json:"max"`
	// Target is the fraction of their time for which the executors should be busy.
	Target float64 `json:"target"`
	// WindowSecs is for how long the bolt is measured before each decision.
	WindowSecs int `json:"window_secs"`
}

// Scaling is the advice on the parallelism of one bolt.
type Scaling struct {
	Component string `json:"component"`
	Executors int    `json:"executors"`
	// Advised is the number of executors that suits the present load. It is 0 while the bolt has no current statistics.
	Advised int    `json:"advised"`
	Why     string `json:"why"`
	// Held says that the bolt is overloaded, but that it cannot grow or would not gain by it.
	Held bool `json:"held,omitempty"`
	// Busy is the mean fraction of time for which the executors work, and PerBusySecond is how many tuples one takes in a second of work.
	Busy          float64 `json:"busy"`
	PerBusySecond float64 `json:"per_busy_second"`
	// Bounds is nil unless autoscaling is on.
	Bounds *Bounds `json:"bounds,omitempty"`
}

// Autoscale turns autoscaling on or off for a bolt. A setting that is 0 keeps its value, or gets its default.
type Autoscale struct {
	Topology  string `json:"topology"`
	Component string `json:"component"`
	Bounds
	Off bool `json:"off,omitempty"`
}

// AutoscaleCall returns the call that Nimbus answers with the new settings, which are nil if autoscaling is off.
func AutoscaleCall() extension.Method[Autoscale, *Bounds] {
	return extension.Bind[Autoscale, *Bounds](extension.Autoscale)
}
