// SPDX-License-Identifier: Apache-2.0

package server

import (
	"testing"
	"time"
)

func TestMemoryOfHugeRequestsIsFreedOnceTheyRest(t *testing.T) {
	t.Parallel()
	b := budget{left: 4 * worthFreeing}
	work := func(n int64) {
		if !b.take(n) {
			t.Fatalf("no room for %d bytes", n)
		}
		b.give(n)
	}
	later := time.Now().Add(time.Hour)
	work(worthFreeing - 1)
	if b.shouldFree(later) {
		t.Error("after a request that is not huge")
	}
	work(worthFreeing)
	work(worthFreeing - 1)
	if b.shouldFree(time.Now()) {
		t.Error("while more may come")
	}
	soon := time.Now().Add(firstFreeDelay)
	if !b.shouldFree(soon) || b.shouldFree(soon) {
		t.Error("not exactly once soon after a huge one")
	}
	if !b.shouldFree(later) {
		t.Error("not again when its batch has passed")
	}
	if b.shouldFree(later.Add(24 * time.Hour)) {
		t.Error("for ever")
	}
}
