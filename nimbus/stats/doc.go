// SPDX-License-Identifier: Apache-2.0

// Package stats aggregates the executor statistics that workers report. It corresponds to Storm's StatsUtil and returns the same numbers,
// including its quirks.
//
// [Decode] turns a worker's heartbeat into a compact [Beat]. Nimbus combines the [Counts] in those with the assignment into a [Topology],
// whose methods sum them by component, stream and [Window]. All values are immutable and may be shared. The package is pure: it reads no
// cluster state and no clock, and keeps no history.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package stats
