// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file checks what gust says about field state that may surprise, and the removal of one key.

package state

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestFieldStateExplainsItself(t *testing.T) {
	b := boltsOn(t, gustcluster.NewDev(t, "gust.worker.cds.enabled: false"))
	run := func(args ...string) string {
		cmd := exec.CommandContext(b.ctx, testbed.Gust(t), args...)
		cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+b.conf, "STORM_HOME="+testbed.Need(t, testbed.Home))
		said, _ := cmd.CombinedOutput() // What it says shows a failure too.
		return string(said)
	}
	expect := func(said string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(said, part) {
				t.Errorf("%q is missing from:\n%s", part, said)
			}
		}
	}
	submit := []string{
		"storm", "jar", testbed.Need(t, harness.Jar), "org.gust.compat.BenchFields", "words", b.out,
		"bench.bolt=map", "bench.keep=true", "bench.words=10", "bench.rate=100", "bench.acked=false",
	}
	said := run(submit...)
	expect(said, `the spout "spout" seems to have its position only in`)
	if strings.Contains(said, "continues") || strings.Contains(said, "lacks") {
		t.Errorf("the first submit says:\n%s", said)
	}
	b.await("both notices", func() bool {
		said = run("topology", "words")
		return strings.Contains(said, "are not anchored") && strings.Contains(said, "seems to have its position")
	})
	if errors := run("storm", "get-errors", "words"); strings.Contains(said, "reported an error") || strings.Contains(errors, "anchored") {
		t.Errorf("a notice is shown as an error:\n%s\n%s", said, errors)
	}
	b.await("the field's cost", func() bool { return strings.Contains(run("explain", "words"), "10 entries; a commit encodes them") })
	if analyses, _ := filepath.Glob(filepath.Join(b.cluster.LogDir(gustcluster.Dev), "workers-artifacts", "*", "*", ".analysis", "*")); len(analyses) != 2 {
		t.Errorf("the worker has kept the analyses %q", analyses)
	}
	expect(run("explain", "words", "--no-fields"), "The fast path is on")

	forget := []string{"state", "forget", "words", "10000003", "--component", "count", "--field", "counts"}
	expect(run(forget...), "is running; kill it")
	b.storm("kill", "words", "-w", "0")
	b.await("the topology to end", func() bool { return !strings.Contains(b.storm("list"), "words") })
	expect(run(forget...), "removed 1 entry")
	expect(run(forget...), "nothing was changed")
	expect(run("state", "get", "words", "10000003"), "no selected task")
	expect(run("state", "get", "words", "10000004"), `"10000004"`, "count[counts]")
	expect(run(submit...), `it continues the state ["count/fields"]`, "gust state rm words")
}
