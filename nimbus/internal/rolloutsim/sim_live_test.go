// SPDX-License-Identifier: Apache-2.0

//go:build live && !race

// This file runs many schedules.

package rolloutsim

import (
	"flag"
	"testing"
)

var schedules = flag.Int("schedules", 10_000, "in how many schedules a fault is to strike")

func TestManySchedules(t *testing.T) { runSchedules(t, *schedules) }
