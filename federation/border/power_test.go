// SPDX-License-Identifier: Apache-2.0

// This file tests the upstream buffer on a disk that loses power.

package border

import (
	"context"
	"path/filepath"
	"sync"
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
	testbed.Must(t, err)
	testbed.Must(t, b.add([]byte("released")), b.sync(ctx), b.release(b.journal.End()), b.trim(), b.add([]byte("acked")), b.sync(ctx))
	disk.Cut()
	_ = b.close(ctx) // The disk no longer accepts writes.
	disk.Reboot()

	b, err = openBuffer(ctx, dir, zap.NewNop())
	testbed.Must(t, err)
	start, end := b.extent()
	batches, err := b.read(nil, start, end)
	testbed.Must(t, err, b.close(ctx))
	if last := string(batches[len(batches)-1].Body); last != "acked" {
		t.Errorf("the last batch after the power loss is %q", last)
	}
}

// TestAdoptedTuplesSurvivePowerLoss cuts the active gateway's power when the standby has deleted its buffers.
func TestAdoptedTuplesSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, standby := testbed.NewPowerDisk(t), filepath.Join(t.TempDir(), "words")
	former := runEU(t, standby, words())
	former.emit(t, 3, 0, 20)
	often.Until(t, "the tuples to be buffered", func() bool { return former.Flow("us").Sent == 20 })
	former.end()

	dir := filepath.Join(disk.Dir, "words")
	cfg := former.cfg
	cfg.Dir = dir
	doomed := New(cfg, zap.NewNop())
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var running sync.WaitGroup
	running.Go(func() { _ = doomed.Run(ctx) }) // It ends with an error, since it cannot write any more.
	testbed.Must(t, HandOver(ctx, standby, zap.NewNop(), func(batches [][]byte) error { return doomed.Adopt(ctx, batches) }))
	disk.Cut()
	stop()
	running.Wait()
	disk.Reboot()

	us := inUS()
	runEU(t, dir, words()).far.Store(us)
	if numbers := arrived(t, us, 20); len(numbers) != 20 {
		t.Errorf("arrived: %v", numbers)
	}
}
