// SPDX-License-Identifier: Apache-2.0

package overrun

import (
	"testing"
	"time"
)

func TestAContainerIsWatchedMoreCloselyNearItsLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		limit, used uint64
		exhausted   bool
		pause       time.Duration
	}{
		{0, 9000, false, time.Second},
		{1 << 30, 0, false, time.Second},
		{4096, 3008, false, 500 * time.Millisecond},
		{4096, 4031, false, shortestPause},
		{4096, 4032, true, shortestPause},
		{256, 239, false, shortestPause},
		{256, 300, true, shortestPause},
	} {
		container := Container{Limit: c.limit * mib, Used: c.used * mib}
		if container.IsExhausted() != c.exhausted || container.Pause() != c.pause {
			t.Errorf("%+v: exhausted %t, pause %v", c, container.IsExhausted(), container.Pause())
		}
	}
}

func TestALargeWorkerWithinItsAssignmentIsSpared(t *testing.T) {
	t.Parallel()
	if w, _ := Choose([]Worker{{1, 3000, 4000}, {2, 900, 800}, {3, 100, 800}}); w.Pid != 2 {
		t.Errorf("chose %+v", w)
	}
	if w, found := Choose(nil); found {
		t.Errorf("chose %+v", w)
	}
}
