// SPDX-License-Identifier: Apache-2.0

// Package span says what it means for a topology to span sites: which task runs where (Placement, Slide), what its home site ships to the others (Share),
// what operators want of it (Order), and what a site has to do when it hears another site's view (Reconcile).
//
// It is pure. Nimbus stores and obeys what is decided here; the gateway carries it between sites. It stands for nothing in Storm.
package span
