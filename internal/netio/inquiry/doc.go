// SPDX-License-Identifier: Apache-2.0

// Package inquiry finds the tuple trees that the loss of a worker has left unable to complete, so that their spouts need not wait for the
// message timeout. It is pure. The Java package internal.inquiry implements the same protocol, and Storm has no equivalent.
//
// # The rule
//
// After a loss, a tree fails as soon as it can no longer complete, no surviving worker holds a tuple of it, and its replay can succeed. No
// other tree fails early. In doubt, a tree waits for its timeout.
//
// # The protocol
//
// A member is one life of a worker, and has a random id. It is settled while it has a working connection to every other worker of its
// assignment, all of them speak this protocol, and no worker that has left the assignment may still be forwarding tuples. Members exchange
// notes over the connections that carry their tuples, and a note never overtakes a tuple or an ack.
//
//  1. A member that has lost a connection or changed a route sends Loss to all members once it is settled again. A new member sends Joined.
//  2. Each spout executor has an [Asker], which then suspects all its pending trees. It sends Ask, with some suspects and the list of
//     members, to all members. That begins a round.
//  3. Each member has a [Responder], which waits until it is settled with the same list. It then looks for the suspects among the tuples
//     that it holds, begins to watch the tuples that arrive, and sends Mark to all members.
//  4. Once a member has every member's Mark, it has seen all tuples that were on their way to it. It sends Report, with the suspects that
//     it has held or seen. Steps 3 and 4 are the snapshot algorithm of Chandy and Lamport.
//  5. Once the asker has every Report, all acks of the unreported suspects have reached their ackers. It starts an empty tree, a probe, at
//     each acker. The answer to a probe follows that acker's answers for the suspects.
//  6. An unreported suspect that is still pending after the probes has no tuple and no ack left anywhere, and fails. The asker repeats the
//     rounds until no suspect is pending.
//
// A further Loss abandons the round and begins at step 2, so any number of workers may be lost at any time. A round completes only if all
// members are settled, which is the condition that a replay can succeed.
//
// If a crash repeats soon after an early failure, the lost trees fail in small groups, and from the next repeat on also later. A loss is a
// crash only if a member has gone. The transcripts in java/src/test/resources/transcripts hold both implementations to the same decisions.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package inquiry
