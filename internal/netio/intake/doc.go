// SPDX-License-Identifier: Apache-2.0

// Package intake shares a server's memory among the messages that its peers are sending or receiving, so that a peer that stalls
// in the middle of one cannot hold what others need.
//
// While there is room, a message may take as long as its server allows. Once another has to wait, three rules apply:
//
//   - Messages that have waited for their peer for [Stall] lose their connection, the slowest first and no more than are needed. The
//     time for which a message waits for memory is not its peer's fault, and does not count.
//   - The newest message is served first, because a crowd of stalled peers would otherwise each have their turn before it.
//   - One message at a time may exceed the budget, because messages that each hold a part could otherwise wait for each other.
package intake
