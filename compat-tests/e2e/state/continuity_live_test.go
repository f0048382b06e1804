// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file gives the state of a Python bolt to versions that do not fit it.

package state

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	cowSpout = `import time, gust
class Cows(gust.Spout):
    def next_tuple(self):
        time.sleep(0.05)
        self.emit(["cow"])
Cows().run()
`
	countingBolt = `import gust
class Count(gust.StatefulBolt):
    def process(self, tup):
        self.state.add(tup["word"])
Count().run()
`
	forgetfulBolt = `import gust
class Forget(gust.Bolt):
    def process(self, tup):
        pass
Forget().run()
`
	cowsTopology = `name: cows
spouts:
  - {id: source, command: python3 spout.py, fields: [word]}
bolts:
  - {id: %s, command: python3 %s.py, inputs: [{from: source}]}
`
)

// startCows runs a bolt with state. Its result writes the file of a version, whose bolt has an id and runs the script count or forget.
func startCows(t *testing.T) (*machines, func(id, script string) string) {
	t.Helper()
	m := newMachinesWith(t, []string{"gust.update.healthy.secs: 1"}, "one")
	root, err := testbed.Root()
	testbed.Must(t, err)
	dir := t.TempDir()
	for _, name := range []string{"gust", "gust_state"} {
		testbed.Must(t, os.CopyFS(filepath.Join(dir, "resources", name), os.DirFS(filepath.Join(root, "python", name))))
	}
	for name, text := range map[string]string{"spout.py": cowSpout, "count.py": countingBolt, "forget.py": forgetfulBolt} {
		testbed.Must(t, os.WriteFile(filepath.Join(dir, "resources", name), []byte(text), 0o600))
	}
	version := func(id, script string) string {
		path := filepath.Join(dir, id+"-"+script+".yaml")
		testbed.Must(t, os.WriteFile(path, fmt.Appendf(nil, cowsTopology, id, script), 0o600))
		return path
	}
	m.gust("submit", version("count", "count"))
	m.await("the state", func() bool { return strings.Contains(m.gust("state", "ls"), "count") })
	return m, version
}

func TestADryRunIsRefusedLikeTheCommand(t *testing.T) {
	m, version := startCows(t)
	refusal := func(args ...string) string {
		cmd := exec.CommandContext(m.ctx, testbed.Gust(t), slices.Concat([]string{"submit", version("totals", "count")}, args)...)
		cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+m.conf)
		out, err := cmd.CombinedOutput()
		_, advice, found := strings.Cut(string(out), "is missing from the new version")
		if err == nil || !found {
			t.Fatalf("%v gives %v: %s", args, err, out)
		}
		return advice
	}
	dry := refusal("--update", "--dry-run")
	if actual := refusal("--update"); dry != actual {
		t.Errorf("the dry run of an update says %q, and the update %q", dry, actual)
	}
	m.storm("kill", "cows", "-w", "0")
	m.await("the end of the topology", func() bool { return !strings.Contains(m.storm("list"), "cows") })
	dry = refusal("--update", "--dry-run")
	if actual := refusal(); dry != actual {
		t.Errorf("the dry run of a submit says %q, and the submit %q", dry, actual)
	}
	m.gust("submit", version("totals", "count"), "--rename", "count=totals", "--update", "--dry-run")
	if listed := m.gust("state", "ls"); strings.Contains(listed, "totals") {
		t.Errorf("a dry run has renamed the state:\n%s", listed)
	}
}

func TestAStateHasAGapOnceItsBoltStopsOpeningIt(t *testing.T) {
	m, version := startCows(t)
	m.gust("submit", "--update", version("count", "forget"))
	m.await("the gap", func() bool { return strings.Contains(m.gust("state", "ls"), "its bolt ran without opening it") })
	m.gust("rollback", "cows")
	m.await("the end of the gap", func() bool { return strings.Contains(m.gust("state", "ls"), "may lack input from") })
}
