// SPDX-License-Identifier: Apache-2.0

// This file tests which keys of a topology's conf reach the other sites.

package multisite

import (
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestASubmittedStandbyModeReachesTheMembers(t *testing.T) {
	t.Parallel()
	home := config.Conf{config.GustStateStandby: "wait"}
	for want, submitted := range map[string]config.Conf{
		"wait": {config.GustStateStandby: "wait"},
		"none": {config.GustStateStandby: "none"},
		"":     {config.GustStateStandbySubmitted: true},
	} {
		stored := config.Merge(home, submitted)
		NoteSubmitted(stored, submitted)
		received := Shipped(Shipped(stored, home), nil)
		if got := received.String(config.GustStateStandby, ""); got != want || received.Has(config.GustStateStandbySubmitted) {
			t.Errorf("%v gives the members %v, want the mode %q", submitted, received, want)
		}
	}
}

func TestTheHomesOwnNoneStaysAtHome(t *testing.T) {
	t.Parallel()
	home := config.Conf{config.GustStateStandby: "none"}
	stored := config.Merge(home, nil)
	NoteSubmitted(stored, home)
	if shipped := Shipped(stored, home); shipped.Has(config.GustStateStandby) {
		t.Errorf("the members get %v", shipped)
	}
}

func TestTheFastPathReachesTheMembersIfTheHomesConfHasItOn(t *testing.T) {
	t.Parallel()
	home := config.Conf{config.GustWorkerJavaFast: true}
	if shipped := Shipped(config.Merge(home, nil), home); !shipped.Bool(config.GustWorkerJavaFast, false) {
		t.Errorf("the members get %v", shipped)
	}
}
