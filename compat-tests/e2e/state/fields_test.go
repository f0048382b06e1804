// SPDX-License-Identifier: Apache-2.0

// This file kills workers whose bolts have their state in ordinary fields.

package state

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// plainFields is the main class of a topology that writes the same ledgers as keyedState.
const plainFields = "org.gust.compat.PlainFields"

func TestFieldsSurviveKills(t *testing.T) {
	b := boltsOn(t, gustcluster.NewDev(t, "gust.worker.cds.enabled: false"))
	b.fieldsSurviveKills()
}

func (b *bolts) fieldsSurviveKills() {
	b.main = plainFields
	b.submit()
	b.acked(numbers / 3)
	b.killWorkers()
	b.acked(numbers)
	b.replaysExplain(b.judge(b.killWorkers))
}
