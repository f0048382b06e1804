// SPDX-License-Identifier: Apache-2.0

// This file declares the kinds of events that Nimbus records for critical problems.

package cluster

// The kinds of events that report a problem. Their Why has the place and the cause.
const (
	// CannotStart reports a worker whose files cannot be fetched.
	CannotStart EventKind = "cannot start"
	// CrashLoop reports a worker or a child process that keeps restarting.
	CrashLoop EventKind = "crash loop"
	// StateFull reports a supervisor that has no room for keyed state.
	StateFull EventKind = "state full"
	// StateUnreachable reports keyed state whose replicas are all on unreachable supervisors.
	StateUnreachable EventKind = "state unreachable"
)
