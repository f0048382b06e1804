// SPDX-License-Identifier: Apache-2.0

// Package gotype describes a Go type as the formats and sinks of dataflows see it: its fields and their tags, what may be null, and which
// values are times, durations or decimals. It also has the exact conversions of those values to the units of other systems.
//
// A connector builds its own form from a [Type] when the job is built, and refuses with [Field.Refuse] whatever it cannot carry exactly.
// It does not inspect types itself, so that a rule holds in all connectors or in none. The encoding of states is in package codec.
package gotype
