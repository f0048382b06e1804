// SPDX-License-Identifier: Apache-2.0

// Package entrytext converts between the bytes of a keyed state and the text that people read and type.
//
// A state's bytes come from a user's program, so decoding takes time and memory in proportion to their length, and bytes that cannot be
// decoded are shown as hex. All text that this package returns consists of printable characters. [Keys] finds a key from the text that
// [DecodeKey] has made of it.
package entrytext
