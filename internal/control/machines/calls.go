// SPDX-License-Identifier: Apache-2.0

// This file defines what clients ask Nimbus, and its answers.

package machines

import (
	"github.com/gust-stream/gust/thrift/extension"
)

// Request begins or ends the drain of a machine.
type Request struct {
	// Host is a host name, which stands for all supervisors there, or the id of one supervisor.
	Host string `json:"host"`
	Undo bool   `json:"undo,omitempty"`
	// Force begins the drain even if some of what the machine holds has nowhere to go.
	Force  bool `json:"force,omitempty"`
	DryRun bool `json:"dry_run,omitempty"`
}

// Drain is the progress of a drain.
type Drain struct {
	Host string `json:"host"`
	// Since is in milliseconds since 1970. By is a user, or the address of a client that has not logged in.
	Since int64  `json:"since,omitempty"`
	By    string `json:"by,omitempty"`
	// Done is true if no worker and no keyed state needs the machine.
	Done bool `json:"done"`
	// Workers counts those that are still there, and States the keyed states of running tasks that have their primary or a replica there.
	Workers int `json:"workers"`
	States  int `json:"states"`
	// Idle counts the keyed states there that no running task uses. They stay.
	Idle int `json:"idle_states,omitempty"`
	// Obstacles says why some of it cannot leave now. Stuck is true if that holds for all that is left.
	Obstacles []string `json:"obstacles,omitempty"`
	Stuck     bool     `json:"stuck,omitempty"`
	// Daemons describes the other daemons on the machine, and what stops without them. The command adds it.
	Daemons []string `json:"daemons,omitempty"`
}

// List describes the machines of a cluster.
type List struct {
	// Drains are sorted by host.
	Drains []Drain `json:"drains"`
	// Nimbus is gust's version on the leader, and Supervisors the same by supervisor id, for those that report it.
	Nimbus      string            `json:"nimbus_version,omitempty"`
	Supervisors map[string]string `json:"supervisor_versions"`
	// Nimbuses is the same for all Nimbuses, by host:port.
	Nimbuses map[string]string `json:"nimbus_versions,omitempty"`
}

// DrainCall returns the call that begins or ends a drain. It returns once that is stored.
func DrainCall() extension.Method[Request, Drain] {
	return extension.Bind[Request, Drain](extension.Drain)
}

// ListCall returns the call that lists drains and versions.
func ListCall() extension.Method[struct{}, List] {
	return extension.Bind[struct{}, List](extension.GetMachines)
}
