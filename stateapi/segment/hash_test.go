// SPDX-License-Identifier: Apache-2.0

// This file compares the hash's fast paths with the library.

package segment

import (
	"testing"

	"github.com/cespare/xxhash/v2"
)

func TestShortKeysHashAsXXH64(t *testing.T) {
	t.Parallel()
	key := []byte("every length up to forty bytes, no two alike")
	for n := range key {
		if got, want := Hash(key[:n]), xxhash.Sum64(key[:n]); got != want {
			t.Errorf("%d bytes: %x, want %x", n, got, want)
		}
	}
}
