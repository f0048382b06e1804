// SPDX-License-Identifier: Apache-2.0

// This file starts the programs that were submitted to a release under today's daemons. A Go program is its own worker, and a Python project
// carries its release's packages. The archives cannot hold them, because a Go program is large and runs on one kind of machine.

package upgrade

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestStoredPrograms(t *testing.T) {
	continuePrograms(t, testbed.Need(t, testbed.Released))
}

// continuePrograms lets a release's binary submit and run a Go program and a Python project of that release, and then crashes the site.
// Under today's daemons, both must find their states and process further tuples. settings are further lines of storm.yaml.
func continuePrograms(t *testing.T, released string, settings ...string) {
	t.Helper()
	today := testbed.Gust(t)
	source := filepath.Join(filepath.Dir(released), "src")
	out := newNotes(t)
	t.Setenv("PYTHONPATH", "") // Today's packages must not stand in for the project's.
	s := open(t, gustcluster.Options{
		Dir: t.TempDir(), Binary: released, Slots: 3, Supervisors: map[string]string{"one": "localhost"}, More: settings,
	})
	testbed.Must(t, s.Start(t.Context()))
	run(t, s, "submit", buildProgram(t, source, "program"))
	run(t, s, "submit", writeProject(t, source))
	prefixes := []string{"go-", "python-"}
	for _, prefix := range prefixes {
		out.emit(t, prefix+"stored", numbers)
		out.await(t, prefix+"kept", numbers)
	}
	testbed.Must(t, s.Crash())

	for _, prefix := range prefixes {
		for _, name := range []string{"stored", "stored.limit", "kept"} {
			testbed.Must(t, os.Remove(filepath.Join(string(out), prefix+name)))
		}
	}
	s.Binary = today
	s.Home = testbed.Need(t, testbed.Home)
	testbed.Must(t, s.Start(t.Context()))
	for _, prefix := range prefixes {
		out.await(t, prefix+"kept", numbers)
		out.emit(t, prefix+"stored", 2*numbers)
		out.await(t, prefix+"kept", 2*numbers)
	}
}

// writeProject lays out a Python project with the packages of a release's source, as its "gust new python" does. It returns the topology's file.
func writeProject(t *testing.T, source string) string {
	t.Helper()
	dir := t.TempDir()
	resources := filepath.Join(dir, "resources")
	execute(t, "cp", "testdata/project/topology.yaml", dir)
	testbed.Must(t, os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS(filepath.Join(source, "stateapi/python/gust_state"))))
	sdk := filepath.Join(source, "python/gust")
	if _, err := os.Stat(sdk); err == nil {
		execute(t, "cp", "-R", sdk, "testdata/project/parts.py", resources)
	} else { // A project of 0.1.0 has Storm's module instead.
		execute(t, "cp", filepath.Join(testbed.NeedMultilang(t), "storm.py"), resources)
		execute(t, "cp", "testdata/upgrade_parts.py", filepath.Join(resources, "parts.py"))
	}
	return filepath.Join(dir, "topology.yaml")
}
