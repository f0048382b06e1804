// SPDX-License-Identifier: Apache-2.0

// Package problems says what is wrong with a site and its topologies, why, and what to do. Storm leaves that to who reads its tables.
//
// Nimbus gathers a [Site], and a [Watch] makes the list of it: it remembers since when each problem is there, and keeps for a while those
// that come in bursts. The package is pure, and acts on nothing. docs/operate/monitoring.md has the rules.
package problems
