// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the batches and acks that a border keeps in memory.

package border

import (
	"testing"

	"go.uber.org/zap"
)

func TestABufferCachesOnlyItsNewestBatches(t *testing.T) {
	t.Parallel()
	b, err := openBuffer(t.Context(), t.TempDir(), zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := b.close(t.Context()); err != nil {
			t.Error(err)
		}
	}()
	const batches = 8
	batch := make([]byte, maxRecent/batches)
	for range batches + 2 {
		if err := b.addOwned(batch); err != nil {
			t.Fatal(err)
		}
	}
	if len(b.recent) > batches {
		t.Errorf("%d batches are cached, want at most %d", len(b.recent), batches)
	}
}

func TestEarlyAcksAndTheLedgerAreBounded(t *testing.T) {
	t.Parallel()
	b := &Border{trees: &trees{}}
	b.trees.earlyAcks = make(map[uint64]bool, maxEarlyAcks)
	for key := range uint64(maxLedgerEntries + 1) {
		b.trees.earlyAcks[key] = true
	}
	if document, isComplete := b.ledgerDocument(); isComplete || len(document.Acks) != maxLedgerEntries {
		t.Errorf("the ledger has %d acks, and is complete: %t", len(document.Acks), isComplete)
	}
	for key := range uint64(maxEarlyAcks) {
		b.trees.earlyAcks[key] = true
	}
	b.trees.keepEarlyAck(1)
	if len(b.trees.earlyAcks) != maxEarlyAcks {
		t.Errorf("%d early acks are kept, want %d", len(b.trees.earlyAcks), maxEarlyAcks)
	}
}
