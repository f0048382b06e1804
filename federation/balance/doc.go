// SPDX-License-Identifier: Apache-2.0

// Package balance decides which work a site that has too much offers to which neighbour, under the contracts that each two have made.
//
// It also decides which tuples a task that has too much shares with its copies (copies.go); that is for Nimbus.
//
// It is pure: the gateway brings it what was measured and what peers tell, and has Nimbus carry out the slide. Prices that are fixed between
// pairs are from Medusa (Balazinska and others, NSDI 2004). It stands for nothing in Storm.
package balance
