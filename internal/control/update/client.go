// SPDX-License-Identifier: Apache-2.0

// This file defines what clients ask Nimbus, and its answers.

package update

import (
	"github.com/gust-stream/gust/thrift/extension"
)

// Request submits a new version of a topology. If none of that name runs, it is an ordinary submit.
type Request struct {
	// Topology is a name, and Jar is the location of an upload.
	Topology string `json:"topology"`
	Jar      string `json:"jar"`
	// Conf is JSON, and Code is a StormTopology in Thrift's binary protocol.
	Conf        string            `json:"conf"`
	Code        []byte            `json:"code"`
	Credentials map[string]string `json:"credentials,omitempty"`
	Inactive    bool              `json:"inactive,omitempty"`
	DryRun      bool              `json:"dry_run,omitempty"`
}

// Rollback asks for an earlier version of a topology.
type Rollback struct {
	Topology string `json:"topology"`
	// To is the number of a version. If it is 0, Nimbus cancels an update that has not switched yet, or else takes the newest earlier version
	// that has not failed or been rolled back, and differs from the running one.
	To int `json:"to,omitempty"`
	// Remove lists the operators of a dataflow that the earlier version lacks, and whose state may be deleted.
	Remove []string `json:"remove,omitempty"`
	// Accept has the names of the differences from the keyed state with which the rollback goes on.
	Accept []string `json:"accept,omitempty"`
	DryRun bool     `json:"dry_run,omitempty"`
}

// Plan is what Nimbus has accepted, or would accept.
type Plan struct {
	Topology string `json:"topology"`
	// Running is the number of the version that runs, or 0 if none does.
	Running int `json:"running"`
	// Next is the new version. It has no id in a dry run.
	Next Version `json:"next"`
	// Cancels is true if a rollback only gives up Next, which has not replaced the running version yet.
	Cancels  bool     `json:"cancels,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// Kind says how a version came to be.
type Kind string

// The kinds of versions.
const (
	Submitted Kind = "submit"
	Updated   Kind = "update"
	Restored  Kind = "rollback"
	Reverted  Kind = "automatic rollback"
)

// ByAutoscaling is the Version.By of a version that autoscaling has made.
const ByAutoscaling = "autoscaling"

// Status is the stage that a version has reached.
type Status string

// A version passes through the first five in this order.
const (
	// Preparing means that the previous version runs while supervisors fetch the files.
	Preparing Status = "preparing"
	// Draining means that the previous version finishes its tuples.
	Draining Status = "draining"
	// Stopping means that this version has replaced the previous one, whose workers are ending.
	Stopping Status = "stopping"
	// Starting means that its workers have been started and have yet to prove healthy.
	Starting Status = "starting"
	Running  Status = "running"

	Replaced Status = "replaced"
	// Failed means that it did not become healthy. It runs until another version replaces it.
	Failed Status = "failed"
	// Abandoned means that it was given up before it replaced the previous version.
	Abandoned Status = "abandoned"
)

// Settled reports whether Nimbus has nothing more to do for a version with this status.
func (s Status) Settled() bool {
	return s != Preparing && s != Draining && s != Stopping && s != Starting
}

// Version is one version of a topology.
type Version struct {
	// Number counts from 1. ID is the topology's id while this version runs.
	Number int    `json:"number"`
	ID     string `json:"id,omitempty"`
	Kind   Kind   `json:"kind"`
	// Restores is the number of the version to which a rollback returns.
	Restores int `json:"restores,omitempty"`
	// Time is in milliseconds since 1970. By is a user. For a client that has not logged in, it is the one who would own its submit.
	Time int64  `json:"time"`
	By   string `json:"by,omitempty"`
	// Client is the gust.update.client of the submit.
	Client string `json:"client,omitempty"`
	// Changes describes the differences from the version before.
	Changes []string `json:"changes,omitempty"`
	Status  Status   `json:"status,omitempty"`
	// Why is the reason for a failure, what Nimbus is waiting for, or what the trial of a healthy version could not show.
	Why string `json:"why,omitempty"`
	// Idle says that a version that is Starting has been up for a while, and that Nimbus only waits for its first tuple. It is not stored.
	Idle bool `json:"idle,omitempty"`
}

// Query names a topology, by its name or by the id of one of its versions.
type Query struct {
	Topology string `json:"topology"`
}

// History lists the versions of a topology, the oldest first.
type History struct {
	Topology string `json:"topology"`
	// Current is the number of the version that has the topology's name now.
	Current  int       `json:"current"`
	Versions []Version `json:"versions"`
}

// Call returns the call that begins an update.
func Call() extension.Method[Request, Plan] { return extension.Bind[Request, Plan](extension.Update) }

// RollbackCall returns the call that begins a rollback.
func RollbackCall() extension.Method[Rollback, Plan] {
	return extension.Bind[Rollback, Plan](extension.Rollback)
}

// HistoryCall returns the call that lists versions.
func HistoryCall() extension.Method[Query, History] {
	return extension.Bind[Query, History](extension.GetVersions)
}

// ExpectCall returns the call that announces an update by Storm's Java client, which submits only if isTopologyNameAllowed is true. For
// the next seconds, Nimbus gives the same user on the same host that answer for the names of running topologies too.
func ExpectCall() extension.Method[struct{}, struct{}] {
	return extension.Bind[struct{}, struct{}](extension.ExpectUpdate)
}
