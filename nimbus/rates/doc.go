// SPDX-License-Identifier: Apache-2.0

// Package rates derives current rates from the counters of workers, and keeps an hour of history. Storm only has sums over ten minutes or
// more.
//
// A [Meter] reads a topology's statistics repeatedly and fills the graph that [Graph] builds with rates. A [History] stores them. Neither
// is safe for concurrent use. The package is pure: Nimbus supplies the statistics and the time.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package rates
