// SPDX-License-Identifier: Apache-2.0

// This file holds what the tests share: sites, commands, and the notes of testdata/upgrade_parts.py.

package upgrade

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// limit bounds each wait on a busy machine.
const limit = 2 * time.Minute

func await(t *testing.T, what string, holds func() (bool, error)) {
	t.Helper()
	testbed.Poll{Limit: limit, Every: 100 * time.Millisecond}.Check(t, what, holds)
}

// shippedStorm returns a home of the Storm that all releases so far have shipped.
func shippedStorm(t *testing.T) string {
	t.Helper()
	return testbed.NeedPart(t, "build/storm-home/"+testbed.Storm2, "make storm2")
}

// open lays out a site, with a directory in memory for each supervisor's keyed state, and ends it with the test. The binary of a release
// gets the Storm that it has shipped.
func open(t *testing.T, o gustcluster.Options) *gustcluster.Site {
	t.Helper()
	if o.Home == "" && o.Binary != testbed.Gust(t) {
		o.Home = shippedStorm(t)
	}
	o.JVMs, o.MoreOf = 1, map[string][]string{}
	for name := range o.Supervisors {
		memory, err := os.MkdirTemp("/dev/shm", "gust-upgrade-") //nolint:usetesting // it must be on a tmpfs
		testbed.Must(t, err)
		t.Cleanup(func() { testbed.Must(t, os.RemoveAll(memory)) })
		o.MoreOf[name] = []string{"gust.state.dir: " + memory}
	}
	s := gustcluster.Prepare(t, o)
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			daemons, _ := filepath.Glob(filepath.Join(s.Dir, "*.out")) // the patterns are well-formed
			workers, _ := filepath.Glob(filepath.Join(s.Dir, "logs", "*", "workers-artifacts", "*", "*", "worker.log"))
			for _, log := range append(daemons, workers...) {
				t.Logf("%s\n%s", log, testbed.Tail(log))
			}
		}
	})
	return s
}

// command runs the site's binary as a client, and returns what it prints.
func command(t *testing.T, s *gustcluster.Site, input string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), s.Binary, args...)
	cmd.Env, cmd.Stdin = append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf")), strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("gust %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

func run(t *testing.T, s *gustcluster.Site, args ...string) {
	t.Helper()
	_, err := command(t, s, "", args...)
	testbed.Must(t, err)
}

// awaitOutput repeats a command until it prints a text.
func awaitOutput(t *testing.T, s *gustcluster.Site, text string, args ...string) {
	t.Helper()
	last := ""
	defer func() {
		if t.Failed() {
			t.Log(last)
		}
	}()
	await(t, fmt.Sprintf("gust %v to print %q", args, text), func() (bool, error) {
		last, _ = command(t, s, "", args...) // it fails while a daemon starts
		return strings.Contains(last, text), nil
	})
}

// buildProgram compiles a program in testdata against a source of gust.
func buildProgram(t *testing.T, source, name string) string {
	t.Helper()
	binary, main := filepath.Join(t.TempDir(), name), absolute(t, filepath.Join("testdata", name, "main.go"))
	// The settings are those of scripts/released, to share its build cache.
	execute(t, "env", "CGO_ENABLED=0", "go", "build", "-C", source, "-trimpath", "-buildvcs=false", "-ldflags=-w", "-o", binary, main)
	return binary
}

// notes is the directory in which the components meet the test.
type notes string

// newNotes prepares the environment that daemons pass on to the components.
func newNotes(t *testing.T) notes {
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	testbed.Input(root + "/stateapi/python")
	children := testbed.NeedMultilang(t)
	dir := t.TempDir()
	t.Setenv("UPGRADE_OUT", dir)
	t.Setenv("PYTHONPATH", strings.Join([]string{root + "/compat-tests/takeover/upgrade/testdata", root + "/stateapi/python", children}, ":"))
	return notes(dir)
}

// emit lets a spout emit the numbers below count, and waits until all are acked.
func (n notes) emit(t *testing.T, spout string, count int) {
	t.Helper()
	testbed.Must(t, os.WriteFile(filepath.Join(string(n), spout+".limit"), []byte(strconv.Itoa(count)), 0o600))
	n.await(t, spout, count)
}

// await waits until a note has exactly the numbers below count.
func (n notes) await(t *testing.T, name string, count int) {
	t.Helper()
	want := make([]string, count)
	for i := range want {
		want[i] = strconv.Itoa(i)
	}
	n.awaitText(t, name, strings.Join(want, " "))
}

// awaitText waits until a note has exactly this text.
func (n notes) awaitText(t *testing.T, name, want string) {
	t.Helper()
	await(t, fmt.Sprintf("the note %s to be %q", name, want), func() (bool, error) {
		text, _ := os.ReadFile(filepath.Join(string(n), name)) // it is absent at first
		return string(text) == want, nil
	})
}
