// SPDX-License-Identifier: Apache-2.0

// This file says which tests of a package belong to which tier, and which run under the race detector.

package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// tier is what one target of the Makefile runs. Its value names the directory of its logs.
type tier string

const (
	// tierQuick is "make test": the short tests, and a few tests of clusters.
	tierQuick tier = "quick"
	// tierRest is what "make ci" adds: the other tests without a build tag, the race detector and the checks.
	tierRest tier = "rest"
	// tierAll is "make test-all": all of that, the tests tagged "live", and fuzzing.
	tierAll tier = "all"
)

func (t tier) tags() []string {
	if t == tierAll {
		return []string{"-tags=live"}
	}
	return nil
}

// racedInCI returns the packages in which many goroutines share memory. "make ci" runs their short tests under the race detector,
// which makes tests several times slower. "x/..." stands for x and all below it. Only "make test-all" runs Nimbus and the gateway under
// the detector, because their tests link most of gust, and so would compile it a second time.
func racedInCI() []string {
	return []string{
		"cluster", "zookeeper/server", "thrift/rpc", "supervisor", "worker", "worker/executor", "worker/transfer", "messaging/link",
		"stateapi/peer", "stateapi/server", "federation/border", "federation/sites/mux", "federation/internal/mirror",
		"internal/drpc", "dataflow/internal/engine",
	}
}

func matches(pattern, dir string) bool {
	if parent, below := strings.CutSuffix(pattern, "/..."); below {
		return dir == parent || strings.HasPrefix(dir, parent+"/")
	}
	return dir == pattern
}

// checkPatterns fails if a pattern matches no package that has tests.
func (all packages) checkPatterns(patterns []string) error {
	listed := slices.Collect(maps.Values(all))
	for _, pattern := range patterns {
		if !slices.ContainsFunc(listed, func(p goPackage) bool { return matches(pattern, p.dir) && len(p.tests) > 0 }) {
			return fmt.Errorf("%s, in the list of packages for the race detector, matches no package with tests", pattern)
		}
	}
	return nil
}

// racedTestsOf returns the names of the package's tests that a tier runs under the race detector.
func (p goPackage) racedTestsOf(t tier) []string {
	if p.module != "." || t == tierQuick {
		return nil
	}
	if t == tierAll {
		return p.tests
	}
	if !slices.ContainsFunc(racedInCI(), func(pattern string) bool { return matches(pattern, p.dir) }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.tests), func(name string) bool { return !p.quick[name] })
}

// plainTestsOf returns the names of the package's other tests that a tier runs. No test is among those of both of the first two tiers.
func (p goPackage) plainTestsOf(t tier) []string {
	raced := p.racedTestsOf(t)
	tests := slices.DeleteFunc(slices.Clone(p.tests), func(name string) bool { return slices.Contains(raced, name) })
	if t == tierAll {
		return tests
	}
	return slices.DeleteFunc(tests, func(name string) bool {
		quick := p.quick[name] && !slowToCompile(p.dir)
		return quick != (t == tierQuick)
	})
}

// slowToCompile reports whether the tests of a package count as long because of their build. They instantiate the generic operators of
// dataflows with dozens of types, need a large library that gust itself does not link, or each link most of Nimbus or of the
// command line, whose own tests are short.
func slowToCompile(dir string) bool {
	return slices.ContainsFunc([]string{
		"dataflow", "dataflow/bridge", "dataflow/dataflowtest", "dataflow/files/...", "dataflow/internal/codec", "dataflow/internal/conformtest",
		"dataflow/internal/keyed", "dataflow/internal/sim", "dataflow/kafka/...", "dataflow/postgres", "dataflow/redis", "examples/nexmark",
		"examples/ysb", "federation/gateway", "nimbus/internal/...", "cmd/gust/internal/daemoncmd", "cmd/gust/internal/setupcmd",
		"cmd/gust/internal/sitesdemo", "cmd/gust/internal/statecmd", "cmd/gust/internal/stormcmd", "cmd/gust/internal/topologycmd",
	}, func(pattern string) bool { return matches(pattern, dir) })
}

// sharesLintersBuild reports whether a tier builds the tests of a package with the tag "live" although it does not run those. The linter
// has then compiled the same files already, which takes minutes for the 80,000 generic functions in the tests of dataflow.
func (p goPackage) sharesLintersBuild(t tier) bool { return t == tierRest && p.dir == "dataflow" }

// simulates reports whether a package has tests named TestMany..., which run thousands of schedules on one goroutine each. The race
// detector would make them fifteen times slower and find nothing, so their files are tagged "live && !race", and they are a job of their own.
func simulates(dir string) bool {
	return dir == "dataflow/internal/engine" || dir == "dataflow/internal/sim" || dir == "nimbus/internal/rolloutsim"
}
