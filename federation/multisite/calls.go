// SPDX-License-Identifier: Apache-2.0

// This file names the calls that a gateway and the command line make to their own site's Nimbus.

package multisite

import "github.com/gust-stream/gust/thrift/extension"

// StepCall asks Nimbus to carry out a Step.
func StepCall() extension.Method[Proved[Step], struct{}] {
	return extension.Bind[Proved[Step], struct{}](extension.Step)
}

// SlideCall asks Nimbus to transfer tasks to another site.
func SlideCall() extension.Method[Slide, Slid] {
	return extension.Bind[Slide, Slid](extension.Slide)
}

// WorkCall asks Nimbus for the load of the site's bolts.
func WorkCall() extension.Method[struct{}, []Work] {
	return extension.Bind[struct{}, []Work](extension.Work)
}

// Work is the load of a bolt's tasks in one site, averaged over the last ten minutes or since their start.
type Work struct {
	Topology  string `json:"topology"`
	Component string `json:"component"`
	// Cores is the time spent in execute, in seconds per second. In and Out are in tuples per second.
	Cores float64 `json:"cores"`
	In    float64 `json:"in"`
	Out   float64 `json:"out"`
	// MemoryMB and CPU are the resources that one of the bolt's executors requests.
	MemoryMB float64 `json:"memory_mb,omitempty"`
	CPU      float64 `json:"cpu,omitempty"`
}

// Proved wraps a request that only the site's own daemons may make. Nimbus's port is open to clients, and a site part contains the
// topology's secrets.
type Proved[T any] struct {
	// Proof shows that the caller is one of the site's daemons. It comes from sitestore.Store.GatewayProof.
	Proof   []byte `json:"proof"`
	Request T      `json:"request"`
}
