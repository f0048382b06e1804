// SPDX-License-Identifier: Apache-2.0

// This file says which jobs a tier has.

package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// testLimit ends a job that hangs. It is far beyond what any takes.
	testLimit = 30 * time.Minute
	// fuzzTime is the number of inputs that each fuzz target gets.
	fuzzTime = "3000x"
)

// job is the unit that is run, timed, recorded and skipped.
type job struct {
	name, area string
	// clusters says that it starts whole clusters, and so waits more than it computes.
	clusters bool
	// greedy says that it keeps all processors of a small machine busy for minutes. There, only clusters start beside it.
	greedy bool
	// notes says that its output is shown even if it passes.
	notes bool
	// binary is the program of a job that runs Go tests, built with flags. argv then has only its arguments.
	binary *testBinary
	flags  []string
	dir    string
	env    []string
	argv   []string
	// inputs are those that are known before the job runs.
	inputs []string
}

// scriptJobs returns the jobs that are not Go tests. They keep the normal priority: with a lower one, the linter starves beside the JVMs.
func scriptJobs(t tier) []job {
	script := func(name, line string, inputs ...string) job {
		return job{name: name, area: "checks", argv: strings.Fields(line), inputs: inputs}
	}
	const python = inputMatch + `^(python|stateapi/python|docs/develop)/|^scripts/python-`
	const java = inputMatch + `^java/|^scripts/java-test`
	pythonUnit := script("Python package", "scripts/python-test", python)
	if t == tierQuick {
		return []job{script("Java library", "scripts/java-test -DexcludedGroups=long", java), pythonUnit}
	}
	browser := script("web page in Chromium", "npm -s --prefix ui/web test", allCode)
	browser.clusters = true
	if t == tierRest {
		browser.env = []string{"GUST_UI_SHORT=1"}
	}
	lint := script("lint", "scripts/lint", inputOther+`\.md$`)
	lint.greedy = true
	checks := []job{
		lint,
		script("web page: format, types, built files", "npm -s --prefix ui/web run check", inputMatch+"^ui/web/"),
		script("Checkstyle", "scripts/lint-java", inputMatch+`\.java$|^java/|^scripts/(lint-java|statements/)`),
		browser,
	}
	if t == tierRest {
		return append(checks, script("Java library, long", "scripts/java-test -Dgroups=long", java))
	}
	return slices.Concat(checks, []job{
		script("Java library", "scripts/java-test", java),
		script("Java library on Java 17", "scripts/java-test --java-17", java, inputMatch+"^scripts/jdk$"),
		script("Java library on Storm "+testbed.Version, "scripts/java-test --storm-home=build/storm-home/"+testbed.Version, java),
		pythonUnit,
		script("Python packages on Python 3.9", "scripts/python-test --oldest", python, allCode),
		script("Python package, live", "scripts/python-test -m live", python, allCode),
		script("Java fast path", "scripts/java-test -Dtest=**/fast/*Test -Dgust.topologies=500 -Dgust.interleavings=2000", inputMatch+"^java/"),
		script("builds for macOS and ARM", "scripts/cross-build", allCode),
	})
}

// plan returns the jobs of a tier. Their test binaries go into a directory. The packages with the most tests come first, so that a first
// run, which has no recorded times, does not end with a long job.
func plan(all packages, t tier, binaries string) []job {
	jobs := scriptJobs(t)
	dirs := slices.Sorted(maps.Keys(all))
	slices.SortStableFunc(dirs, func(a, b string) int { return len(all[b].tests) - len(all[a].tests) })
	var fuzzing []job
	for _, dir := range dirs {
		p := all[dir]
		jobs = append(jobs, p.testJobs(t, binaries)...)
		if t == tierAll {
			fuzzing = append(fuzzing, p.fuzzJobs(binaries)...)
		}
	}
	jobs = append(jobs, fuzzing...)
	building := new(sync.Mutex)
	for _, j := range jobs {
		if j.binary != nil && j.compilesLibraries() {
			j.binary.building = building
		}
	}
	return jobs
}

// onJavaOfRelease gives Java 17 to the Go tests and the browser if they run on Storm 2, which cannot log in on Java 24 or later.
// The other checks keep the JDK that builds gust.
func onJavaOfRelease(jobs []job, release string) error {
	if !strings.HasPrefix(release, "2.") {
		return nil
	}
	home, err := filepath.Abs("build/jdk-17")
	if err == nil {
		home, err = filepath.EvalSymlinks(home)
	}
	if errors.Is(err, fs.ErrNotExist) { // It is not laid out for "make test", which has no logins, or before a list of the jobs.
		return nil
	}
	for i, j := range jobs {
		if j.binary != nil || j.clusters {
			jobs[i].env = slices.Concat(j.env, []string{"JAVA_HOME=" + home, "PATH=" + filepath.Join(home, "bin") + ":" + os.Getenv("PATH")})
		}
	}
	return err
}

// compilesLibraries reports whether the build of a job needs large packages that the build of gust has not put into the cache. Most jobs
// only compile their tests and link, which takes one processor, so they do not wait for each other.
func (j job) compilesLibraries() bool {
	instrumented := slices.Contains(j.flags, "-race") || j.area == "fuzz"
	return instrumented || j.clusters || strings.HasPrefix(j.area, "dataflow")
}

func (p goPackage) testJobs(t tier, binaries string) []job {
	flags := t.tags()
	if p.sharesLintersBuild(t) {
		flags = tierAll.tags()
	}
	plain := p.compiled(filepath.Join(binaries, "tests"), flags)
	raced := p.compiled(filepath.Join(binaries, "race"), append(t.tags(), "-race"))
	if t == tierRest {
		raced = raced.part("race") // The long tests are a job with the package's own name.
	}
	return slices.Concat(p.jobsFor(p.plainTestsOf(t), plain, t, binaries), p.jobsFor(p.racedTestsOf(t), raced, t, binaries))
}

// jobsFor returns the jobs that run some tests of the package with the binary of j.
func (p goPackage) jobsFor(tests []string, j job, t tier, binaries string) []job {
	if len(tests) == 0 {
		return nil
	}
	j.argv = []string{"-test.v", "-test.paniconexit0"}
	j.clusters = p.module != "."
	if j.clusters {
		j.inputs = append(j.inputs, allJava, allPython) // a TestMain may compile or run them before the log of accesses begins
	} else {
		j.argv = append(j.argv, "-test.shuffle=on")
	}
	if t == tierAll {
		j.env = []string{"GUST_COMPAT=live"} // stock Storm runs beside gust, in place of its recorded answers
	}
	if t == tierAll && simulates(p.dir) {
		plain := p.compiled(filepath.Join(binaries, "schedules"), t.tags())
		return []job{j, plain.part("schedules", "-test.run=^TestMany", "-test.v")}
	}
	if !p.divided {
		if len(tests) < len(p.tests) || p.sharesLintersBuild(t) {
			j.argv = append(j.argv, "-test.run=^("+strings.Join(tests, "|")+")$")
		}
		return []job{j}
	}
	var jobs []job
	for _, test := range tests {
		jobs = append(jobs, j.part(test, "-test.run=^"+test+"$"))
	}
	return jobs
}

func (p goPackage) fuzzJobs(binaries string) (jobs []job) {
	j := p.compiled(filepath.Join(binaries, "fuzz"), []string{"-fuzz=."})
	j.area = "fuzz"
	for _, target := range p.targets {
		jobs = append(jobs, j.part(target, "-test.run=^$", "-test.fuzz=^"+target+"$", "-test.fuzztime="+fuzzTime, "-test.parallel=1",
			"-test.fuzzminimizetime=0s"))
	}
	return jobs
}

// compiled returns a job that runs the package's test binary.
func (p goPackage) compiled(binaries string, flags []string) job {
	return job{
		name: p.dir, area: areaOf(p.dir), dir: p.dir, flags: flags, inputs: []string{inputTests + p.dir},
		binary: &testBinary{path: filepath.Join(binaries, p.dir, filepath.Base(p.dir)+".test"), building: new(sync.Mutex)},
	}
}

// part returns a job that runs a part of this one.
func (j job) part(name string, flags ...string) job {
	j.name += " " + name
	j.argv = slices.Concat(j.argv, flags)
	return j
}
