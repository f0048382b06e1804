// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestARunGoesOnAfterAFailureAndSaysWhy(t *testing.T) {
	t.Parallel()
	const failing = `printf '=== RUN   TestGood\n    noise\n--- PASS: TestGood (2.50s)\n=== RUN   TestBad\n    the cause\n--- FAIL: TestBad (0.10s)\n'; exit 1`
	jobs := []job{{name: "bad", argv: []string{"sh", "-c", failing}}, {name: "good", argv: []string{"true"}}}
	var out strings.Builder
	dir, report := t.TempDir(), newReport(&out)
	runAll(t.Context(), jobs, dir, 1, testLimit, report.ended)
	if err := errors.Join(report.slowest(dir), report.verdict(false)); err == nil || !strings.Contains(err.Error(), "bad: exit status 1") ||
		!strings.HasSuffix(err.Error(), "| --- FAIL: TestBad (0.10s)") {
		t.Errorf("the run ends with %v", err)
	}
	for text, want := range map[string]bool{"the cause": true, "noise": false, "2.5s  bad TestGood": true, "1 jobs passed and 1 failed": true} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q is printed: %t\n%s", text, !want, &out)
		}
	}
}

// A real test binary runs once. Then each file is changed in turn.
func TestAPassLastsUntilAnInputChanges(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{
		"go.mod": "module " + modulePath, "compat-tests/go.mod": "module c", "bench/go.mod": "module b",
		"used/a.go": "package used", "used/a_test.go": "package used", "other/a.go": "package other",
		"README.md": "", "docs/read.md": "", "p/DESIGN.md": "", "p/testdata/data": "", "part/lib/a.jar": "",
		"p/p_test.go": `package p
			import ("os"; "testing"; _ "` + modulePath + `/used")` + "\n" + `func TestP(t *testing.T) {
				os.ReadFile("../docs/read.md")
				os.Getenv("SETTING")
				os.WriteFile(os.Getenv("` + testbed.EventsVariable + `"), []byte("input part"), 0)
				t.Skip("` + testbed.LeftOut + `needs root")
			}`,
	}
	var names []string
	for name, text := range files {
		testbed.Must(t, os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600))
		names = append(names, name)
	}
	all, err := listPackages(t.Context(), nil)
	testbed.Must(t, err)
	j := all["p"].testJobs(tierQuick, t.TempDir())[0]
	logs := t.TempDir()
	open := func() *records {
		r, err := openRecords(logs, newCheckout(names, all))
		testbed.Must(t, err)
		return r
	}
	first, passed := open(), j.run(t.Context(), logs)
	testbed.Must(t, passed.err, first.note(passed))
	for name, text := range files {
		testbed.Must(t, os.WriteFile(name, []byte(text+"\n"), 0o600))
		matters := slices.Contains([]string{"go.mod", "used/a.go", "docs/read.md", "p/testdata/data", "p/p_test.go", "part/lib/a.jar"}, name)
		if _, current := open().last(j); current == matters {
			t.Errorf("after a change of %s, the pass is current: %t", name, current)
		}
		testbed.Must(t, os.WriteFile(name, []byte(text), 0o600))
	}
	t.Setenv("SETTING", "other")
	var out strings.Builder
	report := newReport(&out)
	last, current := open().last(j)
	report.skipped(j.name, last, current)
	testbed.Must(t, report.verdict(false))
	if !strings.Contains(out.String(), "NOT with these inputs") || !strings.Contains(out.String(), "LEFT OUT: needs root\n     p TestP\n") {
		t.Errorf("a resumed run prints:\n%s", &out)
	}
	testbed.Must(t, first.note(passed))
	if _, current := open().last(j); current {
		t.Error("a pass is kept although its inputs were written during the run")
	}
	testbed.Must(t, open().note(result{job: j, err: os.ErrInvalid}))
	if last, _ := open().last(j); last.Passed {
		t.Error("a failure does not replace a pass")
	}
}

func TestPick(t *testing.T) {
	t.Parallel()
	unit, cluster := &running{}, &running{clusters: true}
	queued := &running{clusters: true, jvms: countJVMs("wait 1\nhold 1\nfree 1\nwait 2\n")}
	whole := &running{clusters: true, jvms: countJVMs("wait 4\nhold 4\n")}
	linter := &running{greedy: true}
	const none, nextCluster, nextUnit = -1, 0, 1
	for name, c := range map[string]struct {
		under []*running
		want  int
	}{
		"at the start":                       {nil, nextCluster},
		"beside two clusters":                {[]*running{cluster, cluster}, nextUnit},
		"at the limit":                       {[]*running{cluster, cluster, unit, unit}, none},
		"in place of a job that waits":       {[]*running{cluster, queued, unit, unit}, nextCluster},
		"with a full queue":                  {[]*running{cluster, queued, queued, unit, unit}, nextUnit},
		"beside a test with all JVMs":        {[]*running{whole}, nextUnit},
		"beside the linter":                  {[]*running{linter}, nextCluster},
		"beside the linter and a cluster":    {[]*running{linter, cluster}, nextCluster},
		"beside the linter and two clusters": {[]*running{linter, cluster, cluster}, none},
		"beside the linter and all JVMs":     {[]*running{linter, whole}, none},
	} {
		if got := pick([]job{{clusters: true}, {}}, c.under, 4); got != c.want {
			t.Errorf("%s, job %d starts, want %d", name, got, c.want)
		}
	}
}

func TestOtherJobsGetTheWholeLimitAfterTheLastCluster(t *testing.T) {
	t.Parallel()
	unit := &running{}
	queued := &running{clusters: true, jvms: countJVMs("wait 2\n")}
	if got := pick([]job{{}}, []*running{unit, unit, unit}, 4); got != 0 {
		t.Errorf("without clusters, job %d starts, want 0", got)
	}
	if got := pick([]job{{}}, []*running{unit, unit, unit, queued}, 4); got != -1 {
		t.Errorf("while a cluster waits, job %d starts, want none", got)
	}
}

func TestOnlyRunningCountsTowardsTheTimeout(t *testing.T) {
	t.Parallel()
	var cause error
	r := running{events: filepath.Join(t.TempDir(), "events"), began: time.Now(), expire: func(err error) { cause = err }}
	testbed.Must(t, os.WriteFile(r.events, []byte("wait 2\n"), 0o600))
	r.update(r.began, r.began.Add(time.Hour), time.Minute)
	testbed.Must(t, cause)
	runAll(t.Context(), []job{{name: "hangs", argv: []string{"sleep", "600"}}}, t.TempDir(), 1, 0, func(r result) { cause = r.err })
	if !errors.Is(cause, errHangs) {
		t.Errorf("a job that hangs ends with %v", cause)
	}
}

func TestCheckTestsTheNearestImportersFirst(t *testing.T) {
	t.Parallel()
	all := packages{}
	for dir, imports := range map[string][]string{"leaf": nil, "near": {"leaf"}, "far": {"near"}, "apart": nil} {
		all[dir] = goPackage{module: ".", dir: dir, imports: imports, testFiles: []string{"a_test.go"}}
	}
	for file, want := range map[string]string{
		"leaf/a.go": "lint leaf | near far", "leaf/testdata/a": "lint leaf |", "README.md": "lint | apart far leaf near",
	} {
		required, further := planCheck(all, []string{file})
		var got []string
		for _, j := range slices.Concat(required, []job{{name: "|"}}, further) {
			got = append(got, j.name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("a change of %s runs %v, want %s", file, got, want)
		}
	}
}

func TestTheWorkflowRunsEveryArea(t *testing.T) {
	t.Parallel()
	workflow, err := os.ReadFile("../../.github/workflows/test.yml")
	hosted := slices.DeleteFunc(areas(), func(area string) bool { return area == "kubernetes" }) // It needs cgroup v1.
	if want := "area: [" + strings.Join(hosted, ", ") + "]"; !strings.Contains(string(workflow), want) {
		t.Errorf("the workflow lacks %q: %v", want, err)
	}
}

func TestTwoRunsKeepEachOthersRecords(t *testing.T) {
	logs := t.TempDir()
	open := func() *records {
		r, err := openRecords(logs, newCheckout(nil, nil))
		testbed.Must(t, err)
		return r
	}
	first := open()
	second := open()
	testbed.Must(t, first.note(result{name: "a"}), second.note(result{name: "b"}))
	if kept := open().byName; !kept["a"].Passed || !kept["b"].Passed {
		t.Errorf("the records are %+v", kept)
	}
}

func TestManyWaitsForJVMsDoNotEndAJob(t *testing.T) {
	t.Parallel()
	var cause error
	r := &running{events: filepath.Join(t.TempDir(), "events"), began: time.Now(), expire: func(err error) { cause = err }}
	now := r.began
	pass := func(d time.Duration, events ...string) {
		testbed.Must(t, os.WriteFile(r.events, []byte(strings.Join(events, " 1\n")+" 1\n"), 0o600))
		r.update(now, now.Add(d), time.Minute)
		now = now.Add(d)
	}
	for range 3 {
		pass(maxWait/2, testbed.EventWait)
		pass(time.Second, testbed.EventWait, testbed.EventHold)
	}
	if cause != nil {
		t.Fatalf("a job that keeps getting its JVMs was ended: %v", cause)
	}
	pass(maxWait+time.Second, testbed.EventWait)
	if !errors.Is(cause, errHangs) {
		t.Errorf("a job that never gets its JVM was ended with %v", cause)
	}
}
