// SPDX-License-Identifier: Apache-2.0

// Package stream implements named streams: rows that one site publishes, and that other sites subscribe to under its
// grants, without sharing a topology. They are unrelated to the streams between a topology's components, and Storm has no
// equivalent.
//
// A Hub, which is part of the gateway, stores the site's own streams and forwards requests for those of other sites. A
// Client connects to it from within the site, and NewSpout and NewBolt wrap a Client as components. Package query computes
// what each subscriber receives.
//
// # Delivery
//
// The invariant is that a row number, once a subscriber has seen it, always refers to the same row. A cursor is therefore
// all that a subscriber needs to resume, and only the owning site stores anything.
//
//  1. A publisher sends a batch. The owner numbers its rows and appends them to the journal (rowlog.go).
//  2. After the fsync, the owner makes the rows visible to subscribers and confirms the batch. Showing them earlier would
//     break the invariant, because a crash could lose them and their numbers would be used again.
//  3. A subscriber pulls results. The owner checks the grant for every reply, and includes the cursor from which to resume
//     (feed.go).
//  4. Each pull reports how far the subscriber has finished. The owner saves that position periodically for subscribers
//     that have a name (owned.go).
//
// # Crashes
//
// If the owner crashes before the confirmation in step 2, the publisher sends the batch again, so it may be stored twice
// under different numbers. If a gateway or the link fails in step 3, the subscriber reconnects with its cursor. If a named
// subscriber crashes, its successor starts from the position of step 4, which may be old but is never ahead. Rows are thus
// delivered in order and at least once, unless they were shed or are no longer retained.
//
// In a site with standby gateways, a stream is served only from the disk that has its rows (mirror.go, ledger.go and handover.go).
//
// DESIGN.md explains the design choices, and docs/multi-site/named-streams.md is the user's guide.
package stream
