// SPDX-License-Identifier: Apache-2.0

// Package codec derives the binary encoding of a user's type, for state and for edges between workers, and the hash that assigns a key to
// its key group. Both are stored formats, so what a release has written must keep its meaning.
package codec
