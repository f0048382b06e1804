// SPDX-License-Identifier: Apache-2.0

// Package statettl defines how a keyed state with a time to live is stored, and reads the settings for it.
//
// Such a state has a clock of its own, which never runs backwards. Each value ends with a deadline on that clock, and the state has one
// additional entry, the [Record] under [Key], with the clock's last durable reading. Both are ordinary data, so snapshots, replicas,
// migrations and exports carry them without knowing about them.
//
// The invariant is that an entry is hidden or deleted only once a Record with a time at or after its deadline is durable on all
// replicas. Whatever happens to the machines and their clocks afterwards, the entry cannot come back.
package statettl
