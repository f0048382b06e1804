// SPDX-License-Identifier: Apache-2.0

// Package progress represents how far a dataflow has come in event time. A sender states the [Ranges] of time in which it will send no
// more records, and a receiver intersects the statements of all its senders. Times are milliseconds since the Unix epoch. The package is pure.
package progress
