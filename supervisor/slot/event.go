// SPDX-License-Identifier: Apache-2.0

package slot

// This file lists the events that a Machine accepts.

import (
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/storm"
)

// Event is an observation of the supervisor. An event about a worker carries the Seq of its Launch, or the one given to Adopted. An event about
// files carries the Attempt of its Localize or UpdateBlobs. An event with an outdated number is ignored.
type Event interface{ event() }

// Assigned carries Nimbus's current assignment for this port, or nil for none. The machine keeps the pointer, so the
// struct must not change afterwards.
type Assigned struct {
	Assignment *storm.LocalAssignment
	// Since is the start time that Nimbus gave the slot's executors, 0 if it is not known. It stays the same when an executor is moved.
	Since int64
}

// Adopted reports a worker that was running before this supervisor started. It is meant to be the first event, if
// any.
type Adopted struct {
	Assignment *storm.LocalAssignment
	Limits     Limits
	// Beating says that the worker has already heartbeated at least once.
	Beating bool
}

// Localized reports that all files of a topology are on the disk.
type Localized struct {
	Attempt int
	Limits  Limits
}

// LocalizationFailed reports why a download or an update of a topology's files failed.
type LocalizationFailed struct {
	Attempt int
	Reason  string
}

// Started reports that the process of a launch exists.
type Started struct{ Seq int }

// LaunchFailed reports that no process came out of a launch.
type LaunchFailed struct {
	Seq    int
	Reason string
}

// Prepared reports that a standby JVM is up and may become a worker.
type Prepared struct{ Seq int }

// StandbyJVMEnded reports that a standby JVM could not be started, or has ended before it was used.
type StandbyJVMEnded struct {
	Seq    int
	Reason string
}

// Heartbeat reports that a new heartbeat of the worker was found.
type Heartbeat struct{ Seq int }

// Exited reports that the worker's own process has ended. Its children may still be running.
type Exited struct {
	Seq    int
	Reason string
	Cause  errcode.Code
}

// Gone reports that the worker and all its children have ended.
type Gone struct{ Seq int }

// KillFailed reports that an ordered kill could not be carried out; the machine orders it again later.
type KillFailed struct {
	Seq    int
	Reason string
}

// Restart asks for the worker to be replaced without a grace period. It results from the profile request JVM_RESTART.
type Restart struct {
	Seq    int
	Reason string
	Cause  errcode.Code
}

// BlobsChanged reports that there are newer files of a topology, which a running worker must be restarted for.
type BlobsChanged struct{ TopologyID string }

// Tick only advances the time.
type Tick struct{}

func (Assigned) event()           {}
func (Adopted) event()            {}
func (Localized) event()          {}
func (LocalizationFailed) event() {}
func (Started) event()            {}
func (LaunchFailed) event()       {}
func (Prepared) event()           {}
func (StandbyJVMEnded) event()    {}
func (Heartbeat) event()          {}
func (Exited) event()             {}
func (Gone) event()               {}
func (KillFailed) event()         {}
func (Restart) event()            {}
func (BlobsChanged) event()       {}
func (Tick) event()               {}
