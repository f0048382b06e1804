// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the restarts that are remembered of a worker.

package rates

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
)

func TestOldRestartsAreForgotten(t *testing.T) {
	t.Parallel()
	now := time.Now()
	var k worker
	for i := range int32(10) {
		now = now.Add(restartsKept + time.Minute)
		k.read(&stats.Worker{Time: int32(now.Unix()), Uptime: 10 - i}, now) // A lower uptime shows a restart.
	}
	if len(k.restarts) != 1 {
		t.Errorf("%d restarts are remembered, want 1", len(k.restarts))
	}
}
