// SPDX-License-Identifier: Apache-2.0

// Package sitecoord is Nimbus's side of topologies that run in several sites. A Nimbus schedules only its own site's tasks, and
// tells its workers that all other tasks run at the gateway. The decisions on placements are in federation/multisite, and
// docs/internals/federation.md explains the protocol, and federation/gateway/slide.go each step of a slide.
//
// Sites never call each other's Nimbus. Each stores a record of the topology, the gateways compare these records, and a gateway asks
// its own Nimbus to adopt whatever is newer. Every step can therefore be repeated, and a site that was down catches up in the same
// way as one that was not. The order of the writes is chosen for that:
//
//   - A placement is stored before the assignment that follows from it. After a crash
//     between the two, the next leader sees that they differ and reschedules.
//   - Another site's order, such as a kill, is applied before it is stored. After a
//     crash between the two, the gateway delivers it again.
//   - A local operator's command is also applied before its order is stored. After a
//     crash between the two, the client has an error and must repeat the command.
//   - The changed blobs of a site part are stored before its revision. After a crash
//     between the two, the gateway delivers the part again.
package sitecoord
