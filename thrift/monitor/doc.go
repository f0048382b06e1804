// SPDX-License-Identifier: Apache-2.0

// Package monitor has the calls by which gust's Nimbus tells what goes on now, and what they carry: the [Overview] of a site, the [Flow] and
// the [History] of a topology, each [Problem], and the [Marks] that say whether any of it has changed. Storm has nothing like it.
//
// The REST API and the commands with --json hand these values on as they are; docs/reference/rest.md shows them. Rates are tuples a second,
// latencies milliseconds, times milliseconds since 1970. The package decides nothing: nimbus/rates and nimbus/problems do.
package monitor
