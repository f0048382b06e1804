// SPDX-License-Identifier: Apache-2.0

// Package mux multiplexes many streams over one connection. A stream that nobody reads blocks no other stream. Busy streams
// take turns, and the first bytes of each stream have priority over them, so a request is answered promptly even on a
// saturated link.
//
// Flow control uses credit. A sender may send only as many bytes as the receiver has granted, so the receiver can always
// buffer a frame and never has to stop reading the connection. Each stream gets credit for about what its reader consumed
// in the last second. That is enough to fill a link with a long delay, and it keeps the queue short at a relay between a
// fast link and a slow one. A peer that exceeds its credit or sends an invalid frame ends the whole session.
//
// A session has no timeouts of its own. federation/sites detects a dead connection with heartbeats.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package mux
