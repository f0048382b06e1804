// SPDX-License-Identifier: Apache-2.0

// Package balance decides which tasks an overloaded site offers to which peer, under the contracts between each pair of sites.
//
// It is pure. The gateway passes it the measured load and the peers' terms, and asks Nimbus to carry out the resulting slide.
// The fixed pairwise prices come from Medusa (Balazinska and others, NSDI 2004). Storm has no counterpart.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package balance
