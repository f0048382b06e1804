// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
)

func TestHelpGroupsTheCommands(t *testing.T) {
	t.Parallel()
	root := newGust()
	for _, cmd := range root.Commands() {
		if cmd.GroupID == "" && !cmd.Hidden && cmd.Name() != "version" {
			t.Errorf("%s is in no group", cmd.Name())
		}
	}
	help := root.UsageString()
	if _, daemons, _ := strings.Cut(help, "Run daemons:"); !strings.Contains(daemons, "nimbus") || strings.Contains(daemons, "submit") {
		t.Errorf("the help does not group its commands:\n%s", help)
	}
}
