// SPDX-License-Identifier: Apache-2.0

// Package sitesdemo has the dataflow of "gust demo --sites", the link that the demo cuts, and its view. The gust binary is also the
// dataflow's program, so the demo needs neither Java nor a Go compiler.
package sitesdemo
