// SPDX-License-Identifier: Apache-2.0

package main

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestWhichTestsAreQuick(t *testing.T) {
	t.Parallel()
	source := strings.Join([]string{
		"package p", "func TestMain(m *testing.M) {}", "func TestPlain(t *testing.T) {\n}", "func TestLong(t *testing.T) {\n\ttestbed." + "Long(t)\n}",
		"// TestChosen has a comment.\n//" + quickDirective, "func TestChosen(t *testing.T) {\n}", "func FuzzIt(f *testing.F) {\n}",
	}, "\n")
	for _, c := range []struct{ module, dir, quick, rest, raced string }{
		{".", "tuple", "TestPlain TestChosen FuzzIt", "TestLong", ""},
		{".", "supervisor", "TestPlain TestChosen FuzzIt", "TestLong", "TestPlain TestChosen FuzzIt"},
		{".", "dataflow/kafka/avro", "", "TestPlain TestLong TestChosen FuzzIt", ""},
		{"compat-tests", "compat-tests/e2e", "TestChosen", "TestPlain TestLong FuzzIt", ""},
	} {
		p := goPackage{module: c.module, dir: c.dir, quick: map[string]bool{}}
		p.addTests(source)
		for tier, want := range map[tier]string{tierQuick: c.quick, tierRest: c.rest} {
			if got := strings.Join(p.plainTestsOf(tier), " "); got != want {
				t.Errorf("the tier %s of %s has %q, want %q", tier, c.dir, got, want)
			}
		}
		if got := strings.Join(p.racedTestsOf(tierRest), " "); got != c.raced {
			t.Errorf("make ci runs %q of %s under the race detector, want %q", got, c.dir, c.raced)
		}
	}
}

func TestAPatternThatMatchesNothingIsAnError(t *testing.T) {
	t.Parallel()
	all := packages{"messaging/link": {dir: "messaging/link", tests: []string{"TestLink"}}, "untested": {dir: "untested"}}
	for pattern, valid := range map[string]bool{
		"messaging/link": true, "messaging/...": true, "messaging/link/...": true, "messaging": false, "mess/...": false, "untested": false,
	} {
		if err := all.checkPatterns([]string{pattern}); (err == nil) != valid {
			t.Errorf("%s: %v", pattern, err)
		}
	}
}

// planned counts how often a tier runs each script and each test, the latter as "directory name" and with " -race" if it is raced.
func planned(t *testing.T, tier tier) map[string]int {
	t.Helper()
	listed, err := listPackages(t.Context(), tier.tags())
	testbed.Must(t, err, listed.checkPatterns(racedInCI()))
	runs := map[string]int{}
	logs := map[string]bool{}
	for _, j := range plan(listed, tier, t.TempDir()) {
		log := j.file("", ".log")
		if logs[log] {
			t.Errorf("two jobs of the tier %s write %s", tier, log)
		}
		logs[log] = true
		if !slices.Contains(areas(), j.area) {
			t.Errorf("%s is in the unknown area %q", j.name, j.area)
		}
		if j.binary == nil || j.area == "fuzz" {
			runs[j.name]++
			continue
		}
		selected := regexp.MustCompile("")
		for _, argument := range j.argv {
			if pattern, ok := strings.CutPrefix(argument, "-test.run="); ok {
				selected = regexp.MustCompile(pattern)
			}
		}
		for _, test := range listed[j.dir].tests {
			name := j.dir + " " + test
			if slices.Contains(j.flags, "-race") {
				name += " -race"
			}
			if selected.MatchString(test) {
				runs[name]++
			}
		}
	}
	return runs
}

// The tiers must keep the tests that docs/internals/test-runner.md promises. "make ci" must run each untagged test, and none twice in the same way.
func TestTiers(t *testing.T) {
	testbed.Long(t)
	t.Chdir("../..")
	quick := planned(t, tierQuick)
	rest := planned(t, tierRest)
	all := planned(t, tierAll)
	expect := func(target string, runs map[string]int, names ...string) {
		for _, name := range names {
			if runs[name]+runs[name+" -race"] == 0 {
				t.Errorf("%s lacks %s", target, name)
			}
		}
	}
	expect("make test", quick, "Java library", "Python package", "compat-tests/parity TestCompatBasics",
		"compat-tests/e2e/state TestBoltsLoseMachines", "compat-tests/e2e/goworker TestUpdatesLoseAndRepeatNothing",
		"compat-tests/e2e/federation TestStateSlidesAndFailsOver", "compat-tests/e2e/dataflow TestExactAfterAWorkerDiesInACheckpoint")
	expect("make ci", rest, "Java library, long", "lint", "Checkstyle", "web page in Chromium", "compat-tests/takeover/versions TestTakeOver",
		"compat-tests/takeover/upgrade TestRollingUpgrade", "compat-tests/e2e/dataflow/kafka TestExactAfterAWorkerDiesBeforeACommit")
	expect("make ci", rest, "stateapi/peer TestALoadSurvivesTheLossOfASource -race")
	expect("make test-all", all, "stateapi/peer TestMoveWhileWriting -race", "compat-tests/e2e/faults TestDaemons", "compat-tests/e2e/federation TestWordCountOverThreeSites")

	ci := maps.Clone(quick)
	for name, n := range rest {
		ci[name] += n
	}
	for name, n := range ci {
		if n > 1 {
			t.Errorf("make ci runs %s %d times", name, n)
		}
		expect("make test-all", all, strings.TrimSuffix(name, ", long")) // It runs all Java tests as one job.
	}
	untagged, err := listPackages(t.Context(), nil)
	testbed.Must(t, err)
	for dir, p := range untagged {
		for _, test := range p.tests {
			expect("make ci", ci, dir+" "+test)
		}
	}
}

// The hosted workflow divides "make test-rest" by area. A missing area would drop its tests, and an area without jobs would fail.
func TestTheWorkflowRunsAllOfCI(t *testing.T) {
	testbed.Long(t)
	t.Chdir("../..")
	listed, err := listPackages(t.Context(), nil)
	testbed.Must(t, err)
	used := map[string]bool{}
	for _, j := range plan(listed, tierRest, t.TempDir()) {
		used[j.area] = true
	}
	workflow, err := os.ReadFile(".github/workflows/test.yml")
	testbed.Must(t, err)
	for _, want := range []string{
		"run: make test\n",
		"run: make test-rest AREA=${{ matrix.area }}\n",
		"area: [" + strings.Join(slices.Sorted(maps.Keys(used)), ", ") + "]",
	} {
		if !strings.Contains(string(workflow), want) {
			t.Errorf("the workflow lacks %q", want)
		}
	}
}
