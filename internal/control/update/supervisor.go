// SPDX-License-Identifier: Apache-2.0

// This file defines what Nimbus asks a supervisor during an update, and the answer.

package update

import (
	"time"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// Lease is how long a supervisor follows a Preparation that is not repeated.
const Lease = 10 * time.Second

// Preparation tells a supervisor what to get ready for. It replaces any earlier one for the same topology id.
type Preparation struct {
	// Topology is the id of the new version, and Workers has its future assignments by port.
	Topology string                         `json:"topology"`
	Workers  map[int]*storm.LocalAssignment `json:"workers,omitempty"`
	// Previous is the id of the old version once that has been removed, and "" before.
	Previous string `json:"previous,omitempty"`
}

// Readiness is how far a supervisor has come.
type Readiness struct {
	// Fetching is true until the files and dependencies are in place, and Obstacle is why the last attempt at that has failed.
	Fetching bool   `json:"fetching,omitempty"`
	Obstacle string `json:"obstacle,omitempty"`
	// Failures counts the attempts that have failed.
	Failures int `json:"failures,omitempty"`
	// Warming is true while a standby JVM starts.
	Warming bool `json:"warming,omitempty"`
	// Previous is true while the old version has a worker there, or could still get one.
	Previous bool `json:"previous,omitempty"`
}

// PrepareCall returns the call that supervisors answer.
func PrepareCall() extension.Method[Preparation, Readiness] {
	return extension.Bind[Preparation, Readiness](extension.PrepareUpdate)
}
