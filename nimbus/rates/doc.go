// SPDX-License-Identifier: Apache-2.0

// Package rates turns the counts of workers into what happens now, and keeps an hour of that. Storm has only sums over ten minutes and more.
//
// A [Meter] is given a topology's statistics again and again and fills the graph that [Graph] makes with rates. A [History] keeps those.
// Neither is safe for concurrent use. The package is pure: Nimbus brings the statistics and the time.
package rates
