// SPDX-License-Identifier: Apache-2.0

// This file kills workers whose bolts have their state in ordinary fields.

package state

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// plainFields is the main class of a topology that writes the same ledgers as keyedState.
const plainFields = "org.gust.compat.PlainFields"

// TestFieldsSurviveKillsOnStorm2 is CI's test of state and of the fast path on Storm 2.8 with Java 17.
func TestFieldsSurviveKillsOnStorm2(t *testing.T) {
	testbed.UseStorm2(t)
	b := boltsOn(t, gustcluster.NewDev(t, "gust.worker.cds.enabled: false"))
	b.fieldsSurviveKills()
	b.expectFastPath()
}

func (b *bolts) fieldsSurviveKills() {
	b.main = plainFields
	b.submit()
	b.acked(numbers / 3)
	b.killWorkers()
	b.acked(numbers)
	b.replaysExplain(b.judge(b.killWorkers))
}
