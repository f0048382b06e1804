// SPDX-License-Identifier: Apache-2.0

package slot

// This file lists the actions that a Machine can return.

import (
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

// Action is an order to the supervisor. The actions of one step are executed in order. Localize, UpdateBlobs, Launch and Stop are answered by an
// event.
type Action interface{ action() }

// Localize downloads the newest version of a topology's files, and takes a reference that keeps them on disk. It is
// answered by Localized or LocalizationFailed.
type Localize struct {
	Attempt    int
	Assignment *storm.LocalAssignment
}

// Retain takes a reference on the files of an adopted worker, which are on disk already. It has no answer.
type Retain struct{ Assignment *storm.LocalAssignment }

// Release drops the reference on a topology's files. It has no answer.
type Release struct{ TopologyID string }

// UpdateBlobs asks Nimbus for newer files, and installs them once no other slot runs on the old ones. It is answered like
// Localize.
type UpdateBlobs struct {
	Attempt    int
	Assignment *storm.LocalAssignment
}

// Save stores the port's assignment, or nil for none, for the next supervisor. It has no answer.
type Save struct{ Assignment *storm.LocalAssignment }

// Launch starts a new worker. It is answered by Started or LaunchFailed, and later by Exited.
type Launch struct {
	Seq        int
	Assignment *storm.LocalAssignment
	// Twin is the Seq of the standby JVM that becomes the worker, or 0. If that JVM turns out to be unusable, it is
	// discarded and this same action starts a new process.
	Twin int
	// Plain disables startup optimizations, because the previous workers did not come up.
	Plain bool
}

// Prepare starts a warm standby JVM for that assignment. It is answered by Prepared, and by StandbyJVMEnded if the JVM fails
// to start or exits.
type Prepare struct {
	Seq        int
	Assignment *storm.LocalAssignment
	// Awaited is set if a migration waits for this JVM.
	Awaited bool
}

// Discard stops an unused standby JVM and removes its directories. It has no answer.
type Discard struct{ Seq int }

// Stop stops a worker and all its children, by force after the grace period. It is answered by Gone or KillFailed.
type Stop struct {
	Seq   int
	Grace time.Duration
}

// Remove deletes the directories of a worker that has exited. It has no answer.
type Remove struct{ Seq int }

// Note is a log message. Text is constant, and Detail holds the variable part.
type Note struct {
	Text   string
	Detail string
	// Warn is set if the message is logged as a warning.
	Warn bool
}

func (Localize) action()    {}
func (Retain) action()      {}
func (Release) action()     {}
func (UpdateBlobs) action() {}
func (Save) action()        {}
func (Launch) action()      {}
func (Prepare) action()     {}
func (Discard) action()     {}
func (Stop) action()        {}
func (Remove) action()      {}
func (Note) action()        {}
