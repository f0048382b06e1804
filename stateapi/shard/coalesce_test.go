// SPDX-License-Identifier: Apache-2.0

// This file tests that concurrent requests share a snapshot.

package shard

import (
	"context"
	"testing"
)

func TestWaitingSnapshotsCoalesce(t *testing.T) {
	t.Parallel()
	s := start(t, folders(t))
	defer s.end(t)
	o := s.session(t, "bolt")
	if _, err := s.Write(t.Context(), o.Session, []byte("\x01\x00\x00\x00\x01\x01\x01kv")); err != nil {
		t.Fatal(err)
	}
	arrived := s.snapshotsBegun.Load()
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if s.snapshotAfter(cancelled, arrived) == nil {
		t.Fatal("a cancelled snapshot succeeded")
	}
	for range 32 { // they all arrived before the one that failed
		if err := s.snapshotAfter(t.Context(), arrived); err != nil {
			t.Fatal(err)
		}
	}
	if taken := s.snapshotsBegun.Load() - arrived; taken != 2 {
		t.Errorf("%d snapshots were begun, want the failed one and one more", taken)
	}
	if err := s.Snapshot(t.Context()); err != nil || s.snapshotsBegun.Load()-arrived != 3 {
		t.Errorf("a later request took no snapshot of its own: %v", err)
	}
}
