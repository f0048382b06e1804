// SPDX-License-Identifier: Apache-2.0

// Command counting is the linked part of the topology whose bolts are moved: a spout that notes what becomes of its numbers, and a bolt
// that counts them in its keyed state.
package main
