// SPDX-License-Identifier: Apache-2.0

// This file declares the kinds of events that Nimbus records for critical problems.

package cluster

// The kinds of events that report a problem. Their Why has the place and the cause.
const (
	// CannotStart reports a worker whose files cannot be fetched.
	CannotStart EventKind = "cannot start"
	// CrashLoop reports a worker or a child process that keeps restarting.
	CrashLoop EventKind = "crash loop"
	// LimitsUnenforced reports a supervisor that cannot enforce the resource limits of its workers.
	LimitsUnenforced EventKind = "limits unenforced"
	// OutOfMemory reports a worker that was killed for the memory that it used.
	OutOfMemory EventKind = "out of memory"
	// StateFull reports a supervisor that has no room for keyed state.
	StateFull EventKind = "state full"
	// StateUnreachable reports keyed state whose replicas are all on unreachable supervisors.
	StateUnreachable EventKind = "state unreachable"
)
