// SPDX-License-Identifier: Apache-2.0

// Package crossing implements the two ends of an edge between sites, which carries records exactly once although no checkpoint spans both.
//
// An [Outbox] numbers entries in its task's state, and sends only those that are committed. An [Inbox] reads them like a source whose
// position is the number of the last entry, and acknowledges the position that it has committed. The outbox then deletes those entries.
// Each position includes a hash of all entries before it, so the two ends notice if either has lost state.
//
// The package starts no goroutines and knows none of the user's types. A [Network] connects the two ends. dataflow/DESIGN.md lists the
// rules of the protocol.
package crossing
