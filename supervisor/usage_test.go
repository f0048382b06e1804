// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests when workers are not measured.

import (
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/supervisor/container"
)

func TestNothingIsMeasuredWithoutNeed(t *testing.T) {
	var u usageWatch
	now, log := time.Now(), zap.NewNop()
	if n := testing.AllocsPerRun(1000, func() { u.next(now, log) }); n != 0 || u.busy {
		t.Errorf("without workers, a round makes %v allocations; measuring: %v", n, u.busy)
	}
	u.watch(&running{process: &container.Worker{}}, 6700)
	u.pauseUntil(now.Add(usagePause))
	for _, c := range []struct {
		after    time.Duration
		measures bool
	}{{usagePause - time.Second, false}, {usagePause, true}} {
		u.next(now.Add(c.after), log)
		if u.measuring.Wait(); (u.result != nil) != c.measures {
			t.Errorf("%v after Nimbus has refused a report, the result is %#v", c.after, u.result)
		}
	}
}
