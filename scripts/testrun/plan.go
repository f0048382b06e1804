// SPDX-License-Identifier: Apache-2.0

// This file says which jobs a tier has.

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// testLimit ends a job that hangs. It is far beyond what any takes.
	testLimit = 30 * time.Minute
	// fuzzTime is the number of inputs that each fuzz target gets.
	fuzzTime = "3000x"
)

// racedInQuickTier reports whether "make test" runs a package under the race detector, which makes tests several times slower. These are
// the packages in which many goroutines share memory. "make test-all" uses it for the whole main module.
func racedInQuickTier(dir string) bool {
	return strings.HasPrefix(dir, "nimbus/internal/") || slices.Contains([]string{
		"cluster", "zookeeper/server", "thrift/rpc", "supervisor", "worker", "worker/transfer", "messaging",
		"stateapi/peer", "stateapi/server", "federation/border", "federation/gateway", "federation/sites/mux", "internal/drpc",
	}, dir)
}

// simulates reports whether a package has tests named TestMany..., which run thousands of schedules on one goroutine each. The race
// detector would make them fifteen times slower and find nothing, so their files are tagged "live && !race", and they are a job of their own.
func simulates(dir string) bool {
	return dir == "dataflow/internal/engine" || dir == "dataflow/internal/sim"
}

// dividedByTest reports whether each test of a package is a job of its own, because its tests are long and run one after the other.
func dividedByTest(dir string) bool {
	return slices.Contains([]string{
		"compat-tests/client", "compat-tests/dataflow", "compat-tests/dataflow/placement", "compat-tests/documented", "compat-tests/faults",
		"compat-tests/federation", "compat-tests/state", "compat-tests/versions",
	}, dir)
}

// leftToSecondTier reports whether "make test" leaves out a job. These long tests cannot be tagged "live", because their files hold helpers
// of tests in the first tier. The whole packages compare code that rarely changes with Storm's classes, and take minutes of CPU time.
func leftToSecondTier(j job) bool {
	return slices.Contains([]string{
		"compat-tests/federation TestCopiesInASecondSite", "compat-tests/federation TestWordCountOverThreeSites",
		"compat-tests/state TestBoltsUnderFaults", "compat-tests/state TestCopiesOutliveEverybody", "compat-tests/state TestContract",
		"compat-tests/client TestCommands", "compat-tests/config", "compat-tests/grouping", "compat-tests/thrift",
	}, j.name)
}

// drivesStockCluster reports whether a package of the second tier plays long scripts on Storm's own daemons. Those are as many busy JVMs as
// the machine can bear, and miss their deadlines beside another cluster. So does Apache's ZooKeeper, which must restart before the sessions
// of its clients expire.
func drivesStockCluster(dir string) bool {
	return slices.Contains([]string{
		"compat-tests", "compat-tests/client", "compat-tests/documented", "compat-tests/nimbuses", "compat-tests/secure", "compat-tests/zookeeper",
	}, dir)
}

// fillsTheMachine reports whether a test of the second tier needs all processors. Its load comes so late that further clusters would be
// admitted first. The tests of federation keep workers busy in three sites, which would then miss each other's heartbeats.
// TestJavaWorkersOfAUser runs four JVMs: a worker, its warm standby, and one on each supervisor that makes a class-data archive.
func fillsTheMachine(j job) bool {
	return strings.HasPrefix(j.name, "compat-tests/federation TestWordCount") || slices.Contains([]string{
		"compat-tests/federation TestSlidesOutlastTheLeaders", "compat-tests/state TestJavaWorkersOfAUser",
	}, j.name)
}

// job is the unit that is run, timed, recorded and skipped.
type job struct {
	name string
	// clusters says that it starts whole clusters, with JVMs. alone says that no other such job may run beside it.
	clusters, alone bool
	// build makes the program of argv. It is nil if there is nothing to make.
	build func(ctx context.Context, log io.Writer) error
	dir   string
	env   []string
	argv  []string
}

// plan returns the jobs of a tier. Their test binaries go into a directory.
func plan(ctx context.Context, all bool, binaries string) ([]job, error) {
	browser := job{name: "web page in Chromium", clusters: true, argv: []string{"npm", "-s", "--prefix", "ui/web", "test"}}
	if !all {
		browser.env = []string{"GUST_UI_SHORT=1"}
	}
	jobs := []job{
		{name: "lint", argv: []string{"scripts/lint"}},
		{name: "Go API of the last release", argv: []string{"scripts/apidiff"}},
		{name: "web page: format, types, built files", argv: []string{"npm", "-s", "--prefix", "ui/web", "run", "check"}},
		{name: "Python package", argv: []string{"scripts/python-test"}},
		browser,
	}
	var tags []string
	if all {
		tags = []string{"-tags=live"}
		jobs = append(jobs,
			job{name: "Python package, live", argv: []string{"scripts/python-test", "-m", "live"}},
			job{name: "builds for macOS and ARM", argv: []string{"scripts/cross-build"}})
	}
	var fuzzing []job
	for _, module := range []string{"compat-tests", "bench", "."} {
		packages, err := listPackages(ctx, module, tags)
		if err != nil {
			return nil, err
		}
		for _, p := range packages {
			jobs = append(jobs, p.testJobs(all, tags, binaries)...)
			if all {
				fuzzing = append(fuzzing, p.fuzzJobs(binaries)...)
			}
		}
	}
	if !all {
		jobs = slices.DeleteFunc(jobs, leftToSecondTier)
	}
	return append(jobs, fuzzing...), nil
}

// goPackage is a package that has tests.
type goPackage struct {
	module, dir    string // both from the root of the checkout
	tests, targets []string
}

func listPackages(ctx context.Context, module string, tags []string) ([]goPackage, error) {
	list := exec.CommandContext(ctx, "go", slices.Concat([]string{"list", "-json=Dir,TestGoFiles,XTestGoFiles"}, tags, []string{"./..."})...)
	list.Dir, list.Stderr = module, os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages of %s: %w", module, err)
	}
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	var packages []goPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var listed struct {
			Dir                       string
			TestGoFiles, XTestGoFiles []string
		}
		if err := decoder.Decode(&listed); err != nil {
			return nil, fmt.Errorf("list the packages of %s: %w", module, err)
		}
		p := goPackage{module: module}
		if p.dir, err = filepath.Rel(root, listed.Dir); err != nil {
			return nil, err
		}
		files := slices.Concat(listed.TestGoFiles, listed.XTestGoFiles)
		for _, name := range files {
			source, err := os.ReadFile(filepath.Join(listed.Dir, name))
			if err != nil {
				return nil, err
			}
			p.tests = append(p.tests, functions(source, "Test|Fuzz|Example")...)
			p.targets = append(p.targets, functions(source, "Fuzz")...)
		}
		if len(files) > 0 {
			packages = append(packages, p)
		}
	}
	return packages, nil
}

// functions returns the names of a file's functions that begin with one of the prefixes, except for TestMain.
func functions(source []byte, prefixes string) (names []string) {
	for _, match := range regexp.MustCompile(`(?m)^func ((?:`+prefixes+`)\w*)\(`).FindAllSubmatch(source, -1) {
		if name := string(match[1]); name != "TestMain" {
			names = append(names, name)
		}
	}
	return names
}

func (p goPackage) testJobs(all bool, tags []string, binaries string) []job {
	flags := slices.Clone(tags)
	if p.module == "." && (all || racedInQuickTier(p.dir)) {
		flags = append(flags, "-race")
	}
	j := p.compiled(filepath.Join(binaries, "tests"), flags)
	j.argv = append(j.argv, "-test.v", "-test.paniconexit0", "-test.timeout="+testLimit.String())
	if j.clusters = p.module != "."; !j.clusters {
		j.argv = append(j.argv, "-test.shuffle=on")
	}
	if all {
		j.env = []string{"GUST_COMPAT=live"} // stock Storm runs beside gust, in place of its recorded answers
		j.alone = drivesStockCluster(p.dir)
	}
	if all && simulates(p.dir) {
		plain := p.compiled(filepath.Join(binaries, "schedules"), tags)
		return []job{j, plain.part("schedules", "-test.run=^TestMany", "-test.v", "-test.timeout="+testLimit.String())}
	}
	if !dividedByTest(p.dir) {
		return []job{j}
	}
	var jobs []job
	for _, test := range p.tests {
		part := j.part(test, "-test.run=^"+test+"$")
		part.alone = part.alone || all && fillsTheMachine(part)
		jobs = append(jobs, part)
	}
	return jobs
}

func (p goPackage) fuzzJobs(binaries string) (jobs []job) {
	j := p.compiled(filepath.Join(binaries, "fuzz"), []string{"-fuzz=."})
	for _, target := range p.targets {
		jobs = append(jobs, j.part(target, "-test.run=^$", "-test.fuzz=^"+target+"$", "-test.fuzztime="+fuzzTime, "-test.parallel=1",
			"-test.fuzzminimizetime=0s", "-test.fuzzcachedir="+filepath.Join(binaries, "corpus", p.dir)))
	}
	return jobs
}

// compiled returns a job that runs the package's test binary, which is built once for all parts of the job.
func (p goPackage) compiled(binaries string, flags []string) job {
	binary := filepath.Join(binaries, p.dir, filepath.Base(p.dir)+".test")
	var once sync.Once
	var out []byte
	var err error
	return job{name: p.dir, dir: p.dir, argv: []string{binary}, build: func(ctx context.Context, log io.Writer) error {
		once.Do(func() {
			// Debug information takes a third of the linker's time, and stack traces do not need it.
			cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"test", "-c", "-vet=off", "-ldflags=-w", "-o", binary}, flags)...)
			if cmd.Dir = p.dir; slices.Contains(flags, "-race") {
				cmd.Env = append(cmd.Environ(), "CGO_ENABLED=1")
			}
			out, err = cmd.CombinedOutput()
		})
		fmt.Fprintf(log, "built with: %s\n%s", strings.Join(flags, " "), out)
		return err
	}}
}

// part returns a job that runs a part of this one.
func (j job) part(name string, flags ...string) job {
	j.name += " " + name
	j.argv = slices.Concat(j.argv, flags)
	return j
}
