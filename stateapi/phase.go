// SPDX-License-Identifier: Apache-2.0

package stateapi

// This file names the work on a state that may take long.

// Phase is a kind of work whose duration grows with the size of a state. Its value is the past participle that describes the bytes that
// are done, and is stored in the cluster state.
type Phase string

// The phases.
const (
	PhaseLoading  Phase = "loaded from disk"
	PhaseFetching Phase = "fetched"
	PhaseSaving   Phase = "written to disk"
	PhaseSending  Phase = "sent to a replica host"
)
