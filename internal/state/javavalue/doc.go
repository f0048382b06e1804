// SPDX-License-Identifier: Apache-2.0

// Package javavalue reads the values that gust's Java library stores, which java/FORMAT.md specifies. It needs no Java and none of
// the topology's classes.
//
// The bytes come from a user's program. [Decode] therefore takes time and memory in proportion to their length, and [JSON] to its limit.
// [Encodings] goes the other way for the values that serve as keys.
package javavalue
