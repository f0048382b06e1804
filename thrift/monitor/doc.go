// SPDX-License-Identifier: Apache-2.0

// Package monitor defines the payloads of the calls that report a site's current condition: the [Overview] of the site, the [Flow]
// and the [History] of a topology, each [Problem], and the [Marks] that show whether any of these has changed. It also defines what
// supervisors and Go workers report to Nimbus for them. Storm has no counterpart, and thrift/extension lists the calls.
//
// The REST API and commands with --json output these values unchanged, as docs/reference/rest.md shows. Rates are in tuples per
// second, latencies in milliseconds, and times in milliseconds since 1970. nimbus/rates and nimbus/problems compute the values.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package monitor
