// SPDX-License-Identifier: Apache-2.0

// Package update defines the calls with which a running topology is replaced by another version: those that clients make to Nimbus, and
// the one that Nimbus makes to supervisors. nimbus/internal/rollout describes the protocol.
package update
