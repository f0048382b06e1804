// SPDX-License-Identifier: Apache-2.0

package executor

// This file tests the ids of trees and edges.

import (
	"math/rand/v2"
	"testing"
)

// No test can show that ids are unpredictable, so this one shows that they are a cipher's, with a key for each executor.
func TestIDsAreAKeyStream(t *testing.T) {
	t.Parallel()
	own := newIDs()
	other := newIDs()
	state, err := own.stream.MarshalBinary()
	var cipher rand.ChaCha8
	if err != nil || cipher.UnmarshalBinary(state) != nil {
		t.Fatalf("the state cannot be copied: %v", err)
	}
	for range 1000 {
		id := own.next()
		if id != int64(cipher.Uint64()) || id == other.next() {
			t.Fatalf("the id %x is not from a key stream of its own", id)
		}
	}
}
