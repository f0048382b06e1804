// SPDX-License-Identifier: Apache-2.0

// Package roster keeps the peers that a site has besides those in its configuration, and what its operators have granted them.
//
// A site becomes a peer in one of two ways. It joins with an invitation of this site, or this site with one of its own (invitation.go). Or a
// peer introduces it (introduce.go). Neither gives it any grant. The roster is one znode, which Nimbus changes for operators and the gateway
// for other sites, each with a compare-and-set. A [Directory] combines it with the configuration, and follows the changes of both.
//
// The invariant is that whatever the site relies on is bound to a key that one of its own operators has accepted, and never to a name alone
// (trust.go). An operator accepts a key by listing it, by an invitation, or by its fingerprint. Three rules uphold the invariant:
//
//   - Any other member is sites.Peer.Unaccepted, and the gateway gives it nothing, whatever its name.
//   - Only an accepted peer itself can replace its certificate, over a connection that the previous one has authenticated. From then on,
//     nothing counts that was said with the previous one.
//   - A name that has [Relations] goes to a new key only if an operator names it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package roster
