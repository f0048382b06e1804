// SPDX-License-Identifier: Apache-2.0

// This file ties a site to a test, and has the one-host sites on which gust and Storm are compared.

package gustcluster

import (
	"cmp"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// NoJVMs is the value of [Options.JVMs] for a site without Java that mostly waits. Its test keeps no other from starting.
const NoJVMs = -1

// Need skips a test under -short or if the machine lacks what a site needs, and waits for the JVMs that the test will keep busy.
// Prepare calls it. A test calls it first if it starts a timer or a JVM before its site.
func Need(tb testing.TB, jvms int) {
	tb.Helper()
	testbed.Long(tb)
	testbed.NeedJava(tb)
	testbed.Need(tb, testbed.Home)
	testbed.Need(tb, harness.Jar)
	testbed.Gust(tb)
	testbed.JVMs(tb, jvms)
}

// Prepare lays out a site that is stopped when the test ends. It starts nothing.
func Prepare(tb testing.TB, o Options) *Site {
	tb.Helper()
	if o.Stock != nil {
		testbed.Need(tb, testbed.Stock)
	}
	Need(tb, max(0, cmp.Or(o.JVMs, min(max(2, 1+len(o.Stock)), testbed.JVMBudget))))
	o.underTest = true
	s, err := New(o)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := s.Stop(); err != nil {
			tb.Errorf("stop the site: %v", err)
		}
		if err := s.CheckReplicaSafety(); err != nil {
			tb.Error(err)
		}
		if tb.Failed() {
			s.logWorkerErrors(tb)
		}
	})
	return s
}

// NewDev prepares a gust dev with the same storm.yaml as NewStock. more are further lines of it.
func NewDev(tb testing.TB, more ...string) *Site {
	tb.Helper()
	o := oneHost(tb.TempDir(), more)
	o.Dev, o.DevDir = true, filepath.Join(o.Dir, "dev")
	return Prepare(tb, o)
}

// NewStock prepares Apache Storm's ZooKeeper, Nimbus and supervisor on one host. more are further lines of their storm.yaml.
func NewStock(tb testing.TB, more ...string) *Site {
	tb.Helper()
	return NewMixed(tb, nil, more...)
}

// NewMixed is NewStock, except that the daemons named in ours are gust's.
func NewMixed(tb testing.TB, ours []string, more ...string) *Site {
	tb.Helper()
	o := oneHost(tb.TempDir(), more)
	o.Home, o.Stock = testbed.Need(tb, testbed.Stock), map[string]bool{ZooKeeper: true, Nimbus: true, Supervisor: true}
	for _, name := range ours {
		delete(o.Stock, name)
	}
	return Prepare(tb, o)
}

// oneHost returns the options with which Storm's answers were recorded. Intervals are short where longer ones would only make tests wait.
func oneHost(dir string, more []string) Options {
	return Options{
		Dir: dir, HostDir: func(string) string { return dir }, Plain: true, Supervisors: map[string]string{Supervisor: "localhost"}, Slots: 4,
		More: append([]string{
			"nimbus.monitor.freq.secs: 1",
			"supervisor.monitor.frequency.secs: 1",
			"supervisor.worker.shutdown.sleep.secs: 1",
			`worker.childopts: "-Xmx192m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"`,
			`topology.worker.logwriter.childopts: "-Xmx16m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"`,
		}, more...),
	}
}
