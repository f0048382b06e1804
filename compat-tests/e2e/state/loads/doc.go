// SPDX-License-Identifier: Apache-2.0

// Package loads cuts the power of machines while a recovered state is in use and still loading. A topology must read only what its model
// has, and a dataflow's output must be exact. GUST_LOADS_MB sets the size of the state.
//
// It holds tests only.
package loads
