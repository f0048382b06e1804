// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file taps the stages of a job.

package dataflow

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestTapShowsRecords(t *testing.T) {
	j := submit(t, rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}}), "sums", "")
	j.progress()
	for want, args := range map[string][]string{
		`events  Key=\d+ Value=\d+\n`:                 {"tap", "sums", "events"},
		`  value="window 100ms at `:                   {"tap", "sums", "short"},
		`short  Operator="short" Key=\d+ .*Value=\d+`: {"tap", "sums", "short", "--stream", "short"},
		`files  value="window 100ms at `:              {"tap", "sums", "files"},
		`has no operator "none"; it has \["short"`:    {"tap", "sums", "short", "--stream", "none"},
		`warning: no tuple within 200ms`:              {"tap", "sums", "long", "--wait", "200ms"},
		`share all cores`:                             {"autoscale", "sums", "short", "--max", "4"},
	} {
		var out []byte
		testbed.Poll{Explain: func() string { return string(out) }}.Until(t, want, func() bool {
			cmd := exec.CommandContext(t.Context(), testbed.Gust(t), args...)
			cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+j.ClientConf())
			out, _ = cmd.CombinedOutput() // some are refusals
			return regexp.MustCompile(want).Match(out)
		})
		t.Logf("gust %v:\n%s", args, out)
	}
	j.expectExact()
}
