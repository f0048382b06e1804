// SPDX-License-Identifier: Apache-2.0

// This file names the calls that a gateway and the command line make to their own site's Nimbus.

package span

import "github.com/gust-stream/gust/thrift/extension"

// StepCall has a Step taken.
func StepCall() extension.Method[Proved[Step], struct{}] {
	return extension.Bind[Proved[Step], struct{}](extension.Step)
}

// SlideCall has tasks go to another site. Whoever may rebalance may call it.
func SlideCall() extension.Method[Slide, Slid] {
	return extension.Bind[Slide, Slid](extension.Slide)
}

// WorkCall gives what the site's bolts do.
func WorkCall() extension.Method[struct{}, []Work] {
	return extension.Bind[struct{}, []Work](extension.Work)
}

// Work is what a bolt's tasks in one site did, on average over the last ten minutes or since their start.
type Work struct {
	Topology  string `json:"topology"`
	Component string `json:"component"`
	// Cores is the seconds in execute of each second; In and Out are tuples a second.
	Cores float64 `json:"cores"`
	In    float64 `json:"in"`
	Out   float64 `json:"out"`
}

// Proved is a request of a daemon of the site. Nimbus's port is open to clients, and a Share has the topology's secrets.
type Proved[T any] struct {
	// Proof is what sitestore.Store.GatewayProof returns.
	Proof   []byte `json:"proof"`
	Request T      `json:"request"`
}
