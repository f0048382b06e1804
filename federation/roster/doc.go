// SPDX-License-Identifier: Apache-2.0

// Package roster keeps the peers that a site has besides those in its configuration, and what its operators have granted them.
//
// A site becomes a peer in one of two ways. It joins with an invitation of this site, or this site with one of its own (invitation.go). Or a
// peer introduces it (introduce.go). Neither gives it any grant. The roster is one znode, which Nimbus changes for operators and the gateway
// for other sites, each with a compare-and-set. A [Directory] combines it with the configuration, and follows the changes of both.
//
// The invariant is that no other site can change an entry of the configuration, or the certificate of a peer that has a grant or is in use. Only that peer
// itself can replace its certificate, over a connection that the previous one has authenticated.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package roster
