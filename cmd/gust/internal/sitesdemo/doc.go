// SPDX-License-Identifier: Apache-2.0

// Package sitesdemo has the views of "gust demo --sites" and "gust demo --regions", the link that both demos cut, and the dataflow of the
// first. The gust binary is also the dataflow's program, so that demo needs neither Java nor a Go compiler.
package sitesdemo
