// SPDX-License-Identifier: Apache-2.0

// Package sitesim tests the multi-site policies by simulating a hundred sites of a hundred supervisors each, in one goroutine and on
// a simulated clock. A seed determines the latencies, the partitions and the operators' commands.
//
// The real federation/multisite, federation/balance and nimbus/scheduler make every decision. The code that carries decisions out is a
// model of the loops in federation/gateway and Nimbus, and must change with them. It has no tuples, keyed state, relays, leases,
// quotas or restarts. The package consists of test files only.
package sitesim
