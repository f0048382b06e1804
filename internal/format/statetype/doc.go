// SPDX-License-Identifier: Apache-2.0

// Package statetype reads the descriptions of a dataflow's stored state, and decides whether a new build can convert that state.
//
// The workers and Nimbus share these rules, so that Nimbus refuses an update before the old version stops.
package statetype
