// SPDX-License-Identifier: Apache-2.0

//go:build live && !race

package sim_test

// This file runs many more schedules.

import (
	"strconv"
	"testing"
)

func TestManyDataflowSchedules(t *testing.T) {
	t.Parallel()
	for part := range uint64(4) {
		t.Run(strconv.FormatUint(part, 10), func(t *testing.T) {
			t.Parallel()
			exactlyOnce(t, 1000+500*part, 1500+500*part)
		})
	}
}

func TestManySchedulesOfSites(t *testing.T) {
	t.Parallel()
	for part := range uint64(4) {
		t.Run(strconv.FormatUint(part, 10), func(t *testing.T) {
			t.Parallel()
			exactAcrossSites(t, 1000+2500*part, 3500+2500*part)
		})
	}
}
