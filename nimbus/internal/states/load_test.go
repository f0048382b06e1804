// SPDX-License-Identifier: Apache-2.0

// This file tests what the states of a load take over from the states that they replace.

package states

import (
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestOnlyARescaleKeepsTheTimeOfFirstUse(t *testing.T) {
	t.Parallel()
	existing := replaced{records: []replica.SetRecord{{UsedSince: 200}, {UsedSince: 100}}}
	if got := existing.usedSinceAfter(relay.LoadOptions{Force: true, Components: []string{"count"}}); got != 200 {
		t.Errorf("a rescale gives %d, want 200", got)
	}
	if got := existing.usedSinceAfter(relay.LoadOptions{Force: true}); got != 0 {
		t.Errorf("an import gives %d, want 0", got)
	}
}
