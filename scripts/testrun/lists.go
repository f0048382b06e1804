// SPDX-License-Identifier: Apache-2.0

// This file names the tests that do not state their tier and their JVMs themselves.

package main

import (
	"slices"
	"strings"
)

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
