// SPDX-License-Identifier: Apache-2.0

// Package states is Nimbus's part of the path from clients to keyed states, which internal/state/relay describes. It authorizes every
// request, relays those for supervisors and for other sites, and coordinates cuts and loads. It has no background work.
package states
