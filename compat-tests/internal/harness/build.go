// SPDX-License-Identifier: Apache-2.0

// This file builds the Go programs that tests submit.

package harness

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// Build compiles the main package in a directory into the file program. Its sources become inputs of the test.
func Build(tb testing.TB, program, dir string) {
	tb.Helper()
	root, err := testbed.Root()
	if err != nil {
		tb.Fatal(err)
	}
	run := func(args ...string) string {
		cmd := exec.CommandContext(tb.Context(), "go", args...)
		cmd.Dir, cmd.Stderr = dir, tb.Output()
		cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOWORK="+filepath.Join(root, testbed.Workspace))
		out, err := cmd.Output()
		if err != nil {
			tb.Fatalf("go %s in %s: %v", args[0], dir, err)
		}
		return string(out)
	}
	// These are the settings of the gust binary, so the packages that both use are compiled once.
	run("build", "-mod=readonly", "-trimpath", "-buildvcs=false", "-ldflags=-w", "-o", program)
	const sources = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`
	for file := range strings.SplitSeq(run("list", "-mod=readonly", "-buildvcs=false", "-deps", "-f", sources), "\n") {
		if file != "" {
			testbed.Input(file)
		}
	}
}
