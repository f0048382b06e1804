// SPDX-License-Identifier: Apache-2.0

// Package workertoken issues, reads and verifies Storm's worker tokens, with which a worker logs in to its supervisor, to Nimbus and to
// DRPC servers without a password or a keytab of its own.
//
// # Protocol
//
// For each topology and service, Nimbus draws a random key and stores it in ZooKeeper, where only daemons can read it. The token
// consists of a WorkerTokenInfo (user, topology, the key's version and the expiry), encoded like any znode, and the HMAC-SHA256 of exactly
// those bytes under the key. It reaches the workers among the topology's credentials.
//
// A worker logs in with DIGEST-MD5. Its user name is the Base64 of the info, and its password is the Base64 of the signature. The server
// reads the key that the info names and computes the password from it, so the signature never crosses the network, and a changed info
// yields another password.
//
// The invariant is that a token is valid exactly while it has not expired and its key exists. Removing the keys revokes all tokens of a
// topology.
package workertoken
