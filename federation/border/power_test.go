// SPDX-License-Identifier: Apache-2.0

// This file tests the upstream buffer on a disk that loses power.

package border

import (
	"path/filepath"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

// TestBufferSurvivesPowerLoss checks that a synced batch survives, since the gateway acks its tuples after the sync.
func TestBufferSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	dir, ctx := filepath.Join(disk.Dir, "topology", "channel"), t.Context()
	b, err := openBuffer(ctx, dir, zap.NewNop())
	must(t, err)
	must(t, b.add([]byte("released")), b.sync(ctx), b.release(b.journal.End()), b.trim(), b.add([]byte("acked")), b.sync(ctx))
	disk.Cut()
	_ = b.close(ctx) // The disk no longer accepts writes.
	disk.Reboot()

	b, err = openBuffer(ctx, dir, zap.NewNop())
	must(t, err)
	start, end := b.extent()
	batches, err := b.read(nil, start, end)
	must(t, err, b.close(ctx))
	if last := string(batches[len(batches)-1].Body); last != "acked" {
		t.Errorf("the last batch after the power loss is %q", last)
	}
}
