// SPDX-License-Identifier: Apache-2.0

// Package stats turns what workers report about their executors into the numbers that people look at. It stands for Storm's StatsUtil and
// gives the same numbers, odd ones included.
//
// [Decode] makes a compact [Beat] of a worker's heartbeat. Nimbus puts the [Counts] of those together with the assignment into a
// [Topology], whose methods add them up by component, stream and [Window]. Nothing is changed once it is made, so all of it may be shared.
//
// The package is pure: it reads no cluster state, keeps no history and knows no clock.
package stats
