// SPDX-License-Identifier: Apache-2.0

// Package problems says what is wrong with a site and its topologies, why, and what to do. Storm leaves that to who reads its tables.
//
// Nimbus gathers a [Site], and a [Watch] derives the list from it. The Watch remembers when each problem began, and keeps
// intermittent ones for a while. The package is pure. docs/operate/monitoring.md has the rules.
package problems
