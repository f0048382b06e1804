// SPDX-License-Identifier: Apache-2.0

// This file names the calls that a gateway and the command line make to their own site's Nimbus.

package span

import "github.com/gust-stream/gust/thrift/jsoncall"

// StepCall has a Step taken.
func StepCall() jsoncall.Method[Proved[Step], struct{}] {
	return jsoncall.Method[Proved[Step], struct{}]{Name: "gustStep1", MaxRequest: 4 << 20}
}

// SlideCall has tasks go to another site. Whoever may rebalance may call it.
func SlideCall() jsoncall.Method[Slide, Slid] {
	return jsoncall.Method[Slide, Slid]{Name: "gustSlide1", MaxRequest: 16 << 10}
}

// WorkCall gives what the site's bolts do.
func WorkCall() jsoncall.Method[struct{}, []Work] {
	return jsoncall.Method[struct{}, []Work]{Name: "gustWork1", MaxRequest: 1 << 10}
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
	// Proof is what cluster.State.GatewayProof gives.
	Proof   []byte `json:"proof"`
	Request T      `json:"request"`
}
