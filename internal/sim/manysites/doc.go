// SPDX-License-Identifier: Apache-2.0

// Package manysites runs a hundred sites of a hundred supervisors each in one goroutine, on a clock of its own. A seed decides the latencies, and
// in the tests also the partitions and what operators do. It is for tests of policies.
//
// Every decision is made by the real code: federation/span, federation/balance and nimbus/scheduler. What carries decisions out stands in for the
// loops of federation/gateway and for Nimbus's steps, and has to change with them. There are no tuples, states, relays, leases, quotas or restarts. What
// other sites cost a real Nimbus is measured by the bench.
package manysites
