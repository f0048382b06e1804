// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the commands that problems advise, as gust top prints them.

package goworker

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

func (a *ailing) problems() []monitor.Problem {
	var o monitor.Overview
	text, err := a.gust("top", "--json")
	check(a.t, err)
	check(a.t, json.Unmarshal([]byte(text), &o))
	return o.Problems
}

// follow waits for a problem, and has a shell run the command with which its advice ends.
func (a *ailing) follow(kind string) {
	a.t.Helper()
	advised := regexp.MustCompile(`(?::| with) (?:gust )?((?:storm|rollback|drain|autoscale) [^;]*)$`)
	var found []string
	var seen []monitor.Problem
	defer func() { a.t.Logf("%+v", seen) }()
	a.await("advice for "+kind, func() bool {
		seen = a.problems()
		if i := slices.IndexFunc(seen, func(p monitor.Problem) bool { return p.Kind == kind }); i >= 0 {
			found = advised.FindStringSubmatch(seen[i].Advice)
		}
		return found != nil
	})
	cmd := exec.CommandContext(a.t.Context(), "sh", "-c", `"$0" `+found[1], testbed.Gust(a.t))
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(a.dir, "conf"))
	if out, err := cmd.CombinedOutput(); err != nil {
		a.t.Fatalf("%s: %v\n%s", found[1], err, out)
	}
}

func TestTheAdviceForAJarWorks(t *testing.T) {
	jar, err := harness.Jar()
	check(t, err)
	a := newAiling(t)
	submit := func(conf ...string) []string {
		return append([]string{"storm", "jar", "-c", "gust.topology.update=true", jar, "org.gust.compat.Faulty", name, a.out, "gust.update.healthy.secs=1"}, conf...)
	}
	repaired := func() {
		a.await("acks, and no problem", func() bool {
			var f monitor.Flow
			text, err := a.gust("topology", name, "--json")
			return err == nil && json.Unmarshal([]byte(text), &f) == nil && f.Acked > 0 && len(a.problems()) == 0
		})
	}
	a.expect(true, "", submit("compat.fault=heap", "worker.heap.memory.mb=72")...)
	a.follow("worker-restarting")
	if dumps, _ := filepath.Glob(filepath.Join(a.dir, "logs/one/workers-artifacts/*/*/heapdump")); len(dumps) != 1 { // the pattern is valid
		t.Errorf("the heap dumps are %v", dumps)
	}
	a.await("acks", func() bool {
		var f monitor.Flow
		text, err := a.gust("topology", name, "--json")
		return err == nil && json.Unmarshal([]byte(text), &f) == nil && f.Acked > 0
	})

	a.expect(false, "it is not rolled back", submit("compat.fault=prepare", "gust.update.rollback=false")...)
	a.follow("version-failed")
	repaired()

	a.expect(true, "the only running Nimbus", "drain", "localhost", "--force", "--no-wait")
	a.follow("drain-stuck")
	repaired()
}

func TestTheAdviceForAnOverloadedBoltWorks(t *testing.T) {
	a := newAiling(t)
	a.submitBolt("patient.py", nil, map[string]any{"test.ailment": "slow"})
	a.follow("overloaded")
	a.expect(true, "1 to 4", "autoscale", name)
}
