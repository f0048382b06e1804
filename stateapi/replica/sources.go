// SPDX-License-Identifier: Apache-2.0

// This file chooses the replicas from which a new primary loads a shard while its task already runs.

package replica

import "slices"

// LoadOrder returns the replicas (offers) from which a shard can be fetched while its task already runs, in the order in which to try them.
// It returns nil if no offer is usable, or if any is erasure-coded. The first offer is the input of Resolve. A later offer can stand in for
// the first once its replica has applied the same batches. Any further batch in that replica is a Write that all replicas have, which
// Resolve keeps anyway.
func LoadOrder(shard int, offers []Offer) []Offer {
	if slices.ContainsFunc(offers, func(o Offer) bool { return o.Stripe.Coded() }) {
		return nil
	}
	turn := shard % max(len(offers), 1) // each shard starts with another host, so that no host sends all shards
	var order []Offer
	for _, path := range RecoveryPaths(slices.Concat(offers[turn:], offers[:turn])) {
		order = append(order, path.Offer)
	}
	return order
}
