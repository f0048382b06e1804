// SPDX-License-Identifier: Apache-2.0

package slot

// This file declares the states of a slot, and its timeouts.

import (
	"strconv"
	"time"
)

// State is the state of a slot. The names are those that Storm's supervisor logs.
type State int

// The states, in the order in which a slot first passes through them.
const (
	// Empty means that the slot has no worker and no assignment.
	Empty State = iota
	// WaitingForBlobLocalization means that the files of the assigned topology are being downloaded.
	WaitingForBlobLocalization
	// WaitingForWorkerStart means that the worker was launched and has not sent a heartbeat yet.
	WaitingForWorkerStart
	// Running means that the worker sends heartbeats.
	Running
	// Kill means that the worker is being stopped because the assignment has changed or was removed.
	Kill
	// KillAndRelaunch means that the worker is being stopped or has ended, and will be replaced for the same assignment.
	KillAndRelaunch
	// KillBlobUpdate means that the worker is being stopped so that its files can be updated.
	KillBlobUpdate
	// WaitingForBlobUpdate means that the worker has ended and its files are being updated.
	WaitingForBlobUpdate
)

// String returns Storm's name of the state.
func (s State) String() string {
	switch s {
	case Empty:
		return "EMPTY"
	case WaitingForBlobLocalization:
		return "WAITING_FOR_BLOB_LOCALIZATION"
	case WaitingForWorkerStart:
		return "WAITING_FOR_WORKER_START"
	case Running:
		return "RUNNING"
	case Kill:
		return "KILL"
	case KillAndRelaunch:
		return "KILL_AND_RELAUNCH"
	case KillBlobUpdate:
		return "KILL_BLOB_UPDATE"
	case WaitingForBlobUpdate:
		return "WAITING_FOR_BLOB_UPDATE"
	}
	return "State(" + strconv.Itoa(int(s)) + ")"
}

// Limits are the ages at which a worker of one topology counts as hung, and whether it has a standby JVM. They come from the
// supervisor's and the topology's conf together, so they are known once the topology's conf is on the disk.
type Limits struct {
	// Java is set if the worker is a JVM. A migrating one gets a standby JVM even if Twin is false.
	Java bool
	// FirstHeartbeat is the longest time from launch to the first heartbeat.
	FirstHeartbeat time.Duration
	// Heartbeat is the longest time between two heartbeats.
	Heartbeat time.Duration
	// Twin is set if the worker should have a warm standby JVM.
	Twin bool
	// Follows is set for a Go worker, which handles migrations of executors without a restart.
	Follows bool
}

// Config holds the timeouts and delays of a slot. Each must be positive.
type Config struct {
	// KillGrace is how long a worker may take to end by itself (supervisor.worker.shutdown.sleep.secs).
	KillGrace time.Duration
	// KillRetry is the pause after which a kill without an answer is ordered again, on top of the grace.
	KillRetry time.Duration
	// LocalizeRetry is the pause before blobs that could not be localized are asked for again.
	LocalizeRetry time.Duration
	// BlobUpdateLimit is how long a slot waits for an exchange of files before it goes on with those it has.
	BlobUpdateLimit time.Duration
	// QuickDeath is the lifetime below which a worker's end counts towards the backoff.
	QuickDeath time.Duration
	// Backoff is the wait after the second quick death in a row; each further one doubles it.
	Backoff time.Duration
	// BackoffMax bounds that wait.
	BackoffMax time.Duration
	// TwinDelay is how long a worker runs before its standby JVM is prepared, so that the two do not start side by side.
	TwinDelay time.Duration
	// TwinRetry is the wait after a standby JVM has failed. Each consecutive failure doubles it, up to TwinRetryMax.
	TwinRetry, TwinRetryMax time.Duration
}

// DefaultConfig returns Storm's defaults where it has any, and gust's own for the rest.
func DefaultConfig() Config {
	return Config{
		KillGrace:       3 * time.Second,
		KillRetry:       5 * time.Second,
		LocalizeRetry:   3 * time.Second,
		BlobUpdateLimit: 3 * time.Minute,
		QuickDeath:      10 * time.Second,
		Backoff:         500 * time.Millisecond,
		BackoffMax:      30 * time.Second,
		TwinDelay:       5 * time.Second,
		TwinRetry:       10 * time.Second,
		TwinRetryMax:    10 * time.Minute,
	}
}
