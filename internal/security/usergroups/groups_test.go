// SPDX-License-Identifier: Apache-2.0

// This file tests the groups that the system reports.

package usergroups

import (
	"os/user"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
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

func TestTheNamesOfGroupsStayWhole(t *testing.T) {
	first, err := user.LookupGroupId("0")
	if err != nil {
		t.Fatal(err)
	}
	for script, want := range map[string][]string{
		`[ $1 = -Gnz ] && printf 'ann\000domain admins\000' || echo ann domain admins`: {"ann", "domain admins"},
		`[ $1 = -G ] && echo 0 71234`: {first.Name, "71234"},
	} {
		dir := t.TempDir()
		if err := testbed.WriteProgram(dir+"/id", []byte("#!/bin/sh\n"+script+"\n")); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", dir)
		if got := New(nil).Of(t.Context(), "ann"); !slices.Equal(got, want) {
			t.Errorf("%s gives %q, want %q", script, got, want)
		}
	}
}
