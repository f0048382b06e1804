// SPDX-License-Identifier: Apache-2.0

// This file tests to which component a state belongs.

package stateapi

import (
	"slices"
	"testing"
)

func TestAStateBelongsToTheLongestComponentThatBeginsItsName(t *testing.T) {
	components := []string{"a", "a/b", "x/y"}
	for state, want := range map[string]string{
		"a": "a", "a/window": "a", "a/b": "a/b", "a/b/window": "a/b", "a/bc": "a", "x/y": "x/y", "x/z/window": "x", "other": "other",
	} {
		if got := ComponentOf(state, func(c string) bool { return slices.Contains(components, c) }); got != want {
			t.Errorf("%s belongs to %s, not to %s", state, want, got)
		}
	}
}

func TestOnlyTheEntryOfItsOwnComponentDropsAState(t *testing.T) {
	entries := []string{DropEntry("a", 4), DropEntry("a/b", 2), DropEntry("x/y", 3), DropEntry("k=v", 5)}
	for _, c := range []struct {
		state string
		tasks int32
		want  bool
	}{
		{"a", 4, false},
		{"a", 2, true},
		{"a/window", 2, true},
		{"a/b", 2, false},
		{"a/b/window", 2, false},
		{"a/b", 4, true},
		{"x/y", 2, true},
		{"x/z", 2, false},
		{"x", 2, false},
		{"k", 2, false},
		{"k=v", 2, true},
	} {
		d := Definition{Component: c.state, Tasks: c.tasks}
		if got := d.Dropped(entries); got != c.want {
			t.Errorf("%s with %d tasks: dropped is %v", c.state, c.tasks, got)
		}
	}
}
