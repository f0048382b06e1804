// SPDX-License-Identifier: Apache-2.0

// This file names the calls that a gateway makes to its own site's Nimbus.

package span

import "github.com/gust-stream/gust/thrift/jsoncall"

// ShareCall gives the Share of a topology whose home is that site, by its id, to a caller who knows the site's Proof.
func ShareCall() jsoncall.Method[Proved[string], Share] {
	return jsoncall.Method[Proved[string], Share]{Name: "gustShare1", MaxRequest: 4 << 10}
}

// StepCall has a Step taken.
func StepCall() jsoncall.Method[Proved[Step], struct{}] {
	return jsoncall.Method[Proved[Step], struct{}]{Name: "gustStep1", MaxRequest: 4 << 20}
}

// Proved is a request of a daemon of the site. Nimbus's port is open to clients, and a Share has the topology's secrets.
type Proved[T any] struct {
	// Proof is what cluster.State.GatewayProof gives.
	Proof   []byte `json:"proof"`
	Request T      `json:"request"`
}
