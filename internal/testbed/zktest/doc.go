// SPDX-License-Identifier: Apache-2.0

// Package zktest lets tests meet ZooKeeper as users run it: [Ensemble] is three Apache ZooKeeper servers whose members can be killed
// and frozen, [Server] is one with TLS or SASL, and [Proxy] cuts a client's connection at a chosen request.
//
// It is no part of the product.
package zktest
