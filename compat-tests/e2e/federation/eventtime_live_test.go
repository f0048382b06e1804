// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file cuts the link under event-time windows and a join of Java workers, for longer than the ackers keep a tree.

package federation

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// eventLog is the directory in which the components of testdata/EventTime.java note ids.
type eventLog string

func (l eventLog) of(component string) []string {
	text, _ := os.ReadFile(filepath.Join(string(l), component)) // The file appears with the first id.
	return strings.Fields(string(text[:strings.LastIndexByte(string(text), '\n')+1]))
}

// awaitOnce waits until a bolt has handled some ids, and reports any id that it has handled twice.
func (l eventLog) awaitOnce(t *testing.T, bolt string, ids []string) {
	t.Helper()
	var got []string
	poll().Check(t, bolt+" to get every acked tuple", func() (bool, error) {
		got = slices.Sorted(slices.Values(l.of(bolt)))
		return !slices.ContainsFunc(ids, func(id string) bool { _, found := slices.BinarySearch(got, id); return !found }), nil
	})
	if all := len(got); len(slices.Compact(got)) < all {
		t.Errorf("%s got %d tuples twice", bolt, all-len(slices.Compact(got)))
	}
}

func submitEventTime(t *testing.T, s *gustcluster.Site, out eventLog) (output string) {
	t.Helper()
	home, err := testbed.Home()
	testbed.Must(t, err)
	classes := t.TempDir()
	jar := filepath.Join(t.TempDir(), "events.jar")
	for _, argv := range [][]string{
		{"javac", "-proc:none", "-cp", home + "/lib-worker/*", "-d", classes, "testdata/EventTime.java"},
		{"jar", "cf", jar, "-C", classes, "."},
		{testbed.Gust(t), "storm", "jar", jar, "EventTime", string(out)},
	} {
		cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
		cmd.Env = append(os.Environ(), "STORM_HOME="+home, "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf"))
		text, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", argv, err, text)
		}
		output = string(text)
	}
	return output
}

func awaitFlow(t *testing.T, s *gustcluster.Site, what string, holds func(f *monitor.Flow) bool) {
	t.Helper()
	poll().Check(t, what, func() (bool, error) {
		var f monitor.Flow
		testbed.Must(t, json.Unmarshal([]byte(command(t, s, "topology events --json")), &f))
		return holds(&f), nil
	})
}

func hasProblem(kind, site, component string) func(f *monitor.Flow) bool {
	return func(f *monitor.Flow) bool {
		return slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool { return p.Kind == kind && p.Site == site && p.Component == component })
	}
}

func TestEventTimeWindowsWaitForASiteThatIsCutOff(t *testing.T) {
	network := netns.NewSites(t, 80*time.Millisecond, "eu", "us")
	dir := t.TempDir()
	var eu *gustcluster.Site
	for _, name := range []string{"us", "eu"} {
		options := gustcluster.Options{
			Dir: filepath.Join(dir, name), Supervisors: map[string]string{"one": "localhost"}, Slots: 1,
			More: []string{`gust.topology.sites: {far: us, both: [eu, us], divided: [eu, us]}`},
		}
		network.Place(name, &options)
		s := gustcluster.Prepare(t, options)
		testbed.Must(t, s.Start(t.Context()), s.StartDaemon(t.Context(), gustcluster.Gateway))
		eu = s
	}
	out := eventLog(t.TempDir())
	if text := submitEventTime(t, eu, out); !strings.Contains(text, "by processing time") {
		t.Errorf("the submit does not warn of the window by processing time:\n%s", text)
	}
	const tasks = 16 // The join notes nothing.
	poll().Check(t, "all tasks to start", func() (bool, error) { return len(out.of("started")) >= tasks, nil })
	testbed.Must(t, os.WriteFile(filepath.Join(string(out), "go"), nil, 0o600))
	poll().Check(t, "the first windows", func() (bool, error) { return len(out.of("joined")) > 0 && len(out.of("divided")) > 0, nil })
	if text := command(t, eu, "explain events --no-fields"); !strings.Contains(strings.Join(strings.Fields(text), " "), "us far default join eu") {
		t.Errorf("gust explain does not list the stream from far to join:\n%s", text)
	}

	heal := network.CutLine("eu", "us")
	awaitFlow(t, eu, "the problem of the window", hasProblem("window-waiting", "us", "window"))
	awaitFlow(t, eu, "the problem of the member", hasProblem("member-away", "us", ""))
	plain := len(out.of("plain"))
	awaitFlow(t, eu, "a backlog of more than three timeouts", func(f *monitor.Flow) bool {
		return slices.ContainsFunc(f.Borders, func(s monitor.BorderStream) bool { return s.To == "divided" && s.OldestMillis > 65_000 })
	})
	awaitFlow(t, eu, "the problem of the backlog", hasProblem("border-backlog", "us", "divided"))
	if text := command(t, eu, "topology events"); !strings.Contains(strings.Join(strings.Fields(text), " "), "us eu far default join ? ? ?") {
		t.Errorf("gust topology does not say that the figures of us are unknown:\n%s", text)
	}
	if len(out.of("plain")) == plain {
		t.Error("a bolt without a window has stopped during the cut")
	}
	both := out.of("both")
	far := out.of("far")
	heal()

	for _, bolt := range []string{"window", "divided", "relayed", "kept"} {
		out.awaitOnce(t, bolt, both)
	}
	out.awaitOnce(t, "remote", far)
	out.awaitOnce(t, "joined", far)
	awaitFlow(t, eu, "the end of the wait, and late tuples only in the window with erratic times", func(f *monitor.Flow) bool {
		isLate := func(c monitor.Component) bool { return c.Late > 0 && c.ID != "lossy" }
		return hasProblem("late-tuples", "", "lossy")(f) && !slices.ContainsFunc(f.Components, isLate) && !hasProblem("window-waiting", "us", "window")(f)
	})
}
