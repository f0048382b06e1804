// SPDX-License-Identifier: Apache-2.0

// Package credentials maintains the credentials of topologies: those that users upload, those that Java plug-ins obtain and renew, and
// the worker tokens that Nimbus issues. Workers watch the znode that holds them. Without tokens and renewers, this part runs nothing.
//
// # Tokens
//
// The invariant is that no worker can read a token whose key is not stored. A token and its key are therefore always written in one
// fenced transaction, which at a submit is the one that creates the topology. A crash leaves both or neither.
//
// A token is renewed once half of its lifetime has passed. The new key gets a new version, and the old one stays until it expires, so a
// worker may use either token in the meantime.
//
// A topology's keys have to be removed one by one, so they cannot be part of the transaction that removes the topology. They are removed
// right after it, and by each new leader, which covers a crash in between. The keys are listed before the topologies. A key in that list
// was written with its topology, so if the topology is missing afterwards, it has ended.
//
// # Renewers
//
// No lock is held while a renewer runs. Its result is merged under the model's lock, and a credential that a user has uploaded in the
// meantime wins. Renewers have a loop of their own, so one that hangs delays no token. They never see the tokens.
package credentials
