// SPDX-License-Identifier: Apache-2.0

package diskprobe_test

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/disk/diskprobe"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAMissingDirectoryIsNoFaultOfTheDisk(t *testing.T) {
	t.Parallel()
	if status := diskprobe.New(filepath.Join(t.TempDir(), "missing")).Check(t.Context()); status.Stalled != 0 || status.Err != nil {
		t.Errorf("%+v", status)
	}
}

func TestADiskThatHangsRecoversAndFails(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewPowerDisk(t)
	probe := diskprobe.New(disk.Dir)
	expectHealthy := func() {
		t.Helper()
		if status := probe.Check(t.Context()); status.Stalled != 0 || status.Err != nil || status.Latency == 0 {
			t.Fatalf("a working disk has %+v", status)
		}
	}
	expectHealthy()
	thaw := disk.Freeze()
	const wait = 20 * time.Millisecond
	testbed.Until(t, "the stall to outlast several checks", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), wait)
		defer cancel()
		return probe.Check(ctx).Stalled > 10*wait
	})
	thaw()
	expectHealthy()
	disk.Cut()
	if status := probe.Check(t.Context()); status.Stalled == 0 || status.Err == nil {
		t.Errorf("a failed disk has %+v", status)
	}
}
