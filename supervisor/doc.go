// SPDX-License-Identifier: Apache-2.0

// Package supervisor runs the workers of one machine. It takes assignments from Nimbus, manages one slot for each port, and
// reports its own and its workers' heartbeats to Nimbus.
//
// FromConf makes a Config, New makes a Supervisor from that, and Run runs it. A Supervisor connects five packages: slot
// decides what happens on a port, container runs the processes, localizer downloads files, localstate stores what must
// survive a restart, and internal/statehost hosts keyed state. This package adds the wiring (port.go), the Thrift service
// (service.go), the calls to Nimbus (nimbus.go, beats.go, poll.go), the supervisor's entry in the cluster state (info.go),
// and the adoption of running workers at startup (recover.go). DESIGN.md explains how they work together.
//
// Only Nimbus decides what runs here, and nothing changes while Nimbus is unreachable. Workers outlive their supervisor,
// unless Config.KillWorkersOnStop is set.
//
// The package replaces Storm's Supervisor, ReadClusterState, SynchronizeAssignments, SupervisorHeartbeat and
// ReportWorkerHeartbeats.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package supervisor
