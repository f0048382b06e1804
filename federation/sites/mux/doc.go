// SPDX-License-Identifier: Apache-2.0

// Package mux runs many streams over one connection. A stream that nobody reads holds up no other, busy ones take turns, and the first bytes of a
// stream go before them, so a question is answered as soon on a full line as the line allows.
//
// Each stream has credit for about what its reader took in the last second. That fills a line of any rate and any earthly delay, and keeps the queue
// at a relay between a fast line and a slow one short. It has no time limits of its own; federation/sites sends heartbeats.
package mux
