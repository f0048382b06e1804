// SPDX-License-Identifier: Apache-2.0

package main

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

var update = flag.Bool("update", false, "rewrite docs/reference/cli.md")

// TestCommandReference fails if docs/reference/cli.md is not what the help texts generate.
func TestCommandReference(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	const page = "../../docs/reference/cli.md"
	generate := exec.CommandContext(t.Context(), "go", "run", "../../scripts/manpages", "--markdown", "gust")
	generate.Stderr = t.Output()
	want, err := generate.Output()
	noFault(t, err)
	if *update {
		noFault(t, os.WriteFile(page, want, 0o600))
	}
	got, err := os.ReadFile(page)
	noFault(t, err)
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("docs/reference/cli.md is stale; run go test ./cmd/gust -run TestCommandReference -update\n%s", diff)
	}
	if file := regexp.MustCompile(`docs/\S+`).Find(want); file != nil {
		t.Errorf("the help names %s, which an installed gust does not have", file)
	}
}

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
