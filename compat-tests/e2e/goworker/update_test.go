// SPDX-License-Identifier: Apache-2.0

// This file updates a topology on Go workers in place, and rolls it back.

package goworker

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/testbed"
)

// gust runs a command with the conf of the rig's site, and returns all that it has printed.
func (r *rig) gust(args ...string) (string, error) {
	cmd := exec.CommandContext(r.t.Context(), testbed.Gust(r.t), args...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(r.dir, "conf"))
	text, err := cmd.CombinedOutput()
	return string(text), err
}

// expect runs a command that must print a text, and succeed or fail.
func (r *rig) expect(succeeds bool, want string, args ...string) {
	r.t.Helper()
	text, err := r.gust(args...)
	if (err == nil) != succeeds || !strings.Contains(text, want) {
		r.t.Fatalf("gust %v: %v, and no %q in:\n%s\n%s", args, err, want, text, r.logs())
	}
	r.t.Logf("gust %s:\n%s", args[0], text)
}

// newest returns the last version in the topology's history. It is the zero value while no Nimbus leads.
func (r *rig) newest() update.Version {
	var h update.History
	if text, err := r.gust("history", name, "--json"); err != nil || json.Unmarshal([]byte(text), &h) != nil {
		return update.Version{}
	}
	return h.Versions[len(h.Versions)-1]
}

// submitArgs returns the arguments that submit a file with more of them.
func (r *rig) submitArgs(file string, more ...string) []string {
	return append([]string{
		"submit", file, "--name", name, "-c", "test.out=" + r.out, "-c", "topology.workers=2", "-c", "gust.update.healthy.secs=2",
		"-c", "topology.tick.tuple.freq.secs=1",
	}, more...)
}

// TestUpdatesLoseAndRepeatNothing replaces a stateful topology four times while it runs. Its spout cannot replay across a restart, so the count
// is right only if each version has finished its tuples.
//
//testrun:quick
func TestUpdatesLoseAndRepeatNothing(t *testing.T) {
	program := buildProgram(t, "counting")
	r, site := newSiteRig(t)
	r.expect(true, "it has been submitted", r.submitArgs(program, "--update")...)
	r.goesOn()
	first := r.workers()
	r.expect(false, "replace it with --update", r.submitArgs(program)...)
	r.expect(true, "test.colour", r.submitArgs(program, "--update", "--dry-run", "-c", "test.colour=red")...)
	if now := r.workers(); !slices.Equal(now, first) {
		t.Fatalf("a dry run has changed the workers from %v to %v", first, now)
	}

	r.expect(true, "Version 2 of words is running and healthy", r.submitArgs(program, "--update", "-c", "topology.acker.executors=3")...)
	r.goesOn()
	r.expect(true, "to version 3", r.submitArgs(program, "--update", "--no-wait", "-c", "topology.workers=3")...)
	testbed.Must(t, site.Kill(gustcluster.Nimbus))
	testbed.Must(t, site.StartDaemon(t.Context(), gustcluster.Nimbus))
	r.await("the new leader to finish the update", func() bool { return r.newest().Status == update.Running })
	r.goesOn()
	r.expect(true, "to the code of version 1", "rollback", name, "--to", "1")
	r.goesOn()
	r.expect(true, "rolled back", "events")
	r.expect(true, "4 (current)", "history", name)

	r.expect(true, "", "storm", "deactivate", name)
	r.await("an ack for each tuple", func() bool { return r.count("stop") == 4 && r.count("ack") == r.count("emit") })
	if _, n := r.counted("linked"); n != r.count("emit") || r.count("fail") > 0 {
		t.Errorf("the state counts %d of %d tuples, and %d have failed\n%s", n, r.count("emit"), r.count("fail"), r.logs())
	}
	var workers []string
	for line := range strings.Lines(r.notes("linked")) {
		workers = append(workers, strings.Fields(line)[0])
	}
	workers = slices.Compact(workers)
	if len(workers) != 4 {
		t.Errorf("the bolt of four versions has run in the workers %v", workers)
	}
}
