// SPDX-License-Identifier: Apache-2.0

// This file defines what a supervisor asks Nimbus when it has started, and before it stops.

package machines

import "github.com/gust-stream/gust/thrift/extension"

// StandingRequest names the supervisor that asks.
type StandingRequest struct {
	Supervisor string `json:"supervisor"`
	// Leaving is true if its registration says so. Nimbus believes only the registration, which it then reads again.
	Leaving bool `json:"leaving,omitempty"`
	// HostsState is true if it takes replicas of keyed state.
	HostsState bool `json:"hosts_state,omitempty"`
}

// Standing says what a supervisor has to wait for.
type Standing struct {
	// Settled is true if no keyed state is about to become safer and no moved worker is starting, so that
	// waiting would not help another supervisor to stop.
	Settled bool `json:"settled"`
	// Handover is the progress of a leaving supervisor. It is nil until Nimbus has seen that it leaves.
	Handover *Drain `json:"handover,omitempty"`
	// Copying is true while a keyed state of which it has a copy is getting another one elsewhere.
	Copying bool `json:"copying,omitempty"`
}

// StandingCall returns that call.
func StandingCall() extension.Method[StandingRequest, Standing] {
	return extension.Bind[StandingRequest, Standing](extension.GetStanding)
}
