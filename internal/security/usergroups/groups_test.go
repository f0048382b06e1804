// SPDX-License-Identifier: Apache-2.0

// This file tests the groups that the system reports.

package usergroups

import (
	"os/user"
	"slices"
	"testing"
)

func TestOnlyAUsersNameHasItsGroups(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	mine, err := user.LookupGroupId(me.Gid)
	if err != nil {
		t.Fatal(err)
	}
	g := New(nil)
	for _, name := range []string{me.Username, me.Uid, "+" + me.Uid, "--help", "nobody at all", me.Username} {
		if got := g.Of(t.Context(), name); slices.Contains(got, mine.Name) != (name == me.Username) || name != me.Username && len(got) > 0 {
			t.Errorf("%q is in %q", name, got)
		}
	}
}
