// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestARunGoesOnAfterAFailureAndSaysWhy(t *testing.T) {
	t.Parallel()
	const failing = `printf '=== RUN   TestGood\n    noise\n--- PASS: TestGood (2.50s)\n=== RUN   TestBad\n    the cause\n--- FAIL: TestBad (0.10s)\n'; exit 1`
	jobs := []job{{name: "bad", argv: []string{"sh", "-c", failing}}, {name: "good", argv: []string{"true"}}}
	var out strings.Builder
	dir, report := t.TempDir(), newReport(&out, "abc")
	runAll(t.Context(), jobs, dir, 1, new(meter).read, report.ended)
	if err := report.summary(dir, false); err == nil || !strings.Contains(err.Error(), "bad: exit status 1") ||
		!strings.HasSuffix(err.Error(), "| --- FAIL: TestBad (0.10s)") {
		t.Errorf("the run ends with %v", err)
	}
	for text, want := range map[string]bool{"the cause": true, "noise": false, "2.5s  bad TestGood": true, "1 jobs passed and 1 failed": true} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q is printed: %t\n%s", text, !want, &out)
		}
	}
}

func TestAPassOfAnotherCommitIsNotHidden(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open := func(version string) *records {
		r, err := openRecords(dir, version)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	old := open("old")
	if err := errors.Join(old.note(result{name: "a"}), old.note(result{name: "b"}), old.note(result{name: "b", err: os.ErrInvalid})); err != nil {
		t.Fatal(err)
	}
	_, same := open("old").passed("a", false)
	_, other := open("new").passed("a", false)
	_, failed := open("old").passed("b", true)
	pass, resumed := open("new").passed("a", true)
	if !same || other || failed || !resumed {
		t.Errorf("skipped on the same commit: %t, on another: %t, after a failure: %t, when resumed: %t", same, other, failed, resumed)
	}
	var out strings.Builder
	report := newReport(&out, "new")
	report.skipped("a", pass)
	if err := report.summary(dir, false); err != nil || !strings.Contains(out.String(), "passed on old, NOT on this source") {
		t.Errorf("%v\n%s", err, &out)
	}
}

func TestAdmission(t *testing.T) {
	t.Parallel()
	unit, cluster, idle, busy := job{}, job{clusters: true}, load{share: 0.3}, load{share: 0.95}
	for name, c := range map[string]struct {
		running running
		job     job
		load    load
		want    bool
	}{
		"the first job on a busy machine":    {running{}, cluster, busy, true},
		"a job for each processor":           {running{jobs: 1, clusters: 1}, unit, busy, true},
		"a third job while the others wait":  {running{jobs: 2, clusters: 2}, cluster, idle, true},
		"a third job on a busy machine":      {running{jobs: 2, clusters: 0}, unit, busy, false},
		"a second cluster on a busy machine": {running{jobs: 1, clusters: 1}, cluster, busy, false},
		"a cluster beside three busy JVMs":   {running{jobs: 1, clusters: 1}, cluster, load{share: 0.5, busyJVMs: 3}, false},
		"a fourth cluster":                   {running{jobs: 3, clusters: 3}, cluster, idle, false},
		"a cluster beside stock Storm's":     {running{jobs: 1, clusters: 1, alone: 1}, cluster, idle, false},
		"stock Storm's beside a cluster":     {running{jobs: 1, clusters: 1}, job{clusters: true, alone: true}, idle, false},
		"beyond the limit":                   {running{jobs: 4, clusters: 0}, unit, idle, false},
	} {
		if got := c.running.admits(c.job, c.load, true, 2, 4); got != c.want {
			t.Errorf("%s is admitted: %t", name, got)
		}
	}
	if used, java := parseStat("7 (java) S 1 7 7 0 -1 0 0 0 0 0 150 50 0 0 20 0"); used.Seconds() != 2 || !java {
		t.Errorf("the process has used %v, and is a JVM: %t", used, java)
	}
}

// The tiers must keep the tests that CONTRIBUTING.md promises, and the second must have all of the first.
func TestTiers(t *testing.T) {
	t.Chdir("../..")
	names := func(all bool) (names []string) {
		jobs, err := plan(t.Context(), all, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range jobs {
			names = append(names, j.name)
		}
		return names
	}
	quick, all := names(false), names(true)
	for _, name := range []string{
		"compat-tests/versions TestTakeOver", "compat-tests/federation TestStateSlidesAndFailsOver", "compat-tests/state TestBoltsLoseMachines",
	} {
		if !slices.Contains(quick, name) {
			t.Errorf("make test lacks %s", name)
		}
	}
	for _, name := range append(quick, "compat-tests/faults TestDaemons", "compat-tests/federation TestWordCountOverThreeSites", "compat-tests/kafka") {
		if !slices.Contains(all, name) {
			t.Errorf("make test-all lacks %s", name)
		}
	}
	if !slices.ContainsFunc(all, func(name string) bool { return strings.Contains(name, " Fuzz") }) {
		t.Error("make test-all fuzzes nothing")
	}
}
