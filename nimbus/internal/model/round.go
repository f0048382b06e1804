// SPDX-License-Identifier: Apache-2.0

// What the scheduling loop and a Java scheduler exchange.

package model

import "github.com/gust-stream/gust/nimbus/scheduler"

// Round is the input of one call of a Java scheduler. It is immutable.
type Round struct {
	Supervisors []RoundSupervisor
	Topologies  []RoundTopology
}

// RoundSupervisor is a supervisor as a Java scheduler sees it.
type RoundSupervisor struct {
	ID   string `json:"id"`
	Host string `json:"host"`
	// Ports includes those that are in use, but not those that are withheld from this round.
	Ports []int32 `json:"ports"`
	// Meta is its supervisor.scheduler.meta, or nil.
	Meta        map[string]string  `json:"meta"`
	Resources   map[string]float64 `json:"resources"`
	Blacklisted bool               `json:"blacklisted"`
}

// RoundTopology is a topology as a Java scheduler sees it.
type RoundTopology struct {
	*Topology
	// Running holds the slots of its live executors. It is empty if the topology is to be placed from scratch.
	Running []scheduler.Placement
}

// Proposal is what a Java scheduler has decided for one topology. Nothing in it has been checked.
type Proposal struct {
	Placements []scheduler.Placement
	Status     string
}
