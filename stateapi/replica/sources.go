// SPDX-License-Identifier: Apache-2.0

// This file chooses the replicas from which a new primary loads a shard while its task already runs.

package replica

import "slices"

// LoadOrder returns the offers from which a shard can be loaded, or nil if there is none or an erasure code is involved. The first one
// is the input of Resolve. Each of the others can replace it as soon as it has reached the Level of the first: whatever it has beyond
// that is a Write that is on all replicas, which Resolve keeps.
func LoadOrder(shard int, offers []Offer) []Offer {
	if slices.ContainsFunc(offers, func(o Offer) bool { return o.Stripe.Coded() }) {
		return nil
	}
	turn := shard % max(len(offers), 1) // otherwise one host would send all shards
	var order []Offer
	for _, path := range RecoveryPaths(slices.Concat(offers[turn:], offers[:turn])) {
		order = append(order, path.Offer)
	}
	return order
}
