// SPDX-License-Identifier: Apache-2.0

// Package admission decides whether Nimbus accepts a submitted topology, a site part or the options of a rebalance.
//
// Its checks compare a request with Nimbus's conf, and return the exceptions that Storm's Nimbus would. They store nothing. The checks
// that depend on the caller or on the cluster's state belong to the parts that own that knowledge, and the Thrift handlers call them all
// in Storm's order. The part has no state of its own and no background work.
package admission
