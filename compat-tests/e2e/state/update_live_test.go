// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates a JAR with stateful bolts in place, rolls it back, and drains a machine under it.

package state

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAJarIsUpdatedAndRolledBackWithItsState(t *testing.T) {
	m := newMachinesWith(t, []string{"gust.update.healthy.secs: 2"}, "one", "two")
	jar, err := harness.Jar()
	if err != nil {
		t.Fatal(err)
	}
	submit := func(conf ...string) {
		m.storm(append([]string{"jar", "-c", "gust.topology.update=true", jar, keyedState}, m.args(append(conf, "topology.workers=1")...)...)...)
	}
	submit()
	m.acked(numbers / 6)
	submit("topology.acker.executors=3") // This shifts the task ids of all bolts.
	m.acked(numbers)
	m.replaysExplain(m.judge(func() { t.Log(m.gust("rollback", "keyed")) }))
	history := m.gust("history", "keyed")
	if t.Log(history, m.gust("events")); !strings.Contains(history, "3 (current)") || !strings.Contains(history, "topology.acker.executors") {
		t.Error("the history lacks the rollback, or what the update has changed")
	}
}

// TestAJarIsRescaledAndRenamedWithoutAFailedTuple replaces a JAR under load. Its spout would replay a tuple that a version leaves
// unfinished, which the ledger or the counts then show.
func TestAJarIsRescaledAndRenamedWithoutAFailedTuple(t *testing.T) {
	jar, err := harness.Jar()
	if err != nil {
		t.Fatal(err)
	}
	for name, conf := range map[string][]string{
		"KeyValueState":               {"topology.workers=2"},
		"KeyValueStateOnStormsWorker": {"topology.workers=2", "gust.worker.java.fast=false"},
		"fields":                      {"topology.workers=1", "compat.fields=true"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachinesWith(t, []string{"gust.update.healthy.secs: 1"}, "one", "two")
			submit := func(more ...string) {
				args := []string{"jar", "-c", "gust.topology.update=true", jar, "org.gust.compat.Updated", "counted", m.out, "compat.pause.ms=2"}
				m.storm(slices.Concat(args, conf, more)...)
			}
			step := func(bolt string, tasks int, replace func()) {
				t.Helper()
				before := len(m.book().Verb("numbers", "acked")) + 300
				m.acked(before)
				replace()
				id, err := m.site.TopologyID(m.ctx, "counted")
				if err != nil {
					t.Fatal(err)
				}
				var counts map[string]string
				m.await("the new tasks", func() bool {
					var begun int
					counts, begun = m.book().Counts(bolt, id)
					return begun == tasks
				})
				// The new spout has begun with the first number that was not acked.
				next := 0
				for _, line := range m.book().Verb("numbers", "open") {
					n, _ := strconv.Atoi(line.Cells[0]) // a mistake shows below
					next = max(next, n)
				}
				for n := range max(next, before, len(counts)) {
					if count := counts[strconv.Itoa(n)]; count != "1" || n >= next {
						t.Fatalf("%s begins at %d with %d numbers, and has counted %d %q times", id, next, len(counts), n, count)
					}
				}
			}
			submit()
			step("counts", 5, func() { submit("compat.tasks=5") })
			step("totals", 5, func() { submit("compat.tasks=5", "compat.bolt=totals", "gust.update.renamed=counts=totals") })
			step("counts", 2, func() { t.Log(m.gust("rollback", "counted", "--to", "1")) })
			if failed := m.book().Verb("numbers", "failed"); len(failed) > 0 {
				t.Errorf("%d tuples have failed", len(failed))
			}
			t.Log(m.gust("history", "counted"), m.gust("events"))
		})
	}
}

// TestAnUpdateChecksKeysAndCarriesPreparedChanges uses the keys of Python bolts, whose states no worker opens here.
func TestAnUpdateChecksKeysAndCarriesPreparedChanges(t *testing.T) {
	m := newMachinesWith(t, []string{"gust.update.healthy.secs: 1"}, "one", "two")
	c, dir := m.dialStates(), t.TempDir()
	script := "import gust\nclass Idle(gust.Bolt):\n    def process(self, tup):\n        pass\nIdle().run()\n"
	source := "import gust\nclass Idle(gust.Spout):\n    def next_tuple(self):\n        pass\nIdle().run()\n"
	root, err := testbed.Root()
	resources := filepath.Join(dir, "resources")
	if err := errors.Join(err, os.CopyFS(filepath.Join(resources, "gust"), os.DirFS(filepath.Join(root, "python", "gust"))),
		os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS(filepath.Join(root, "python", "gust_state"))),
		os.WriteFile(filepath.Join(resources, "bolt.py"), []byte(script), 0o600), os.WriteFile(filepath.Join(resources, "spout.py"), []byte(source), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	file := func(name string, tasks int) string {
		path := filepath.Join(dir, name+".yaml")
		if err := os.WriteFile(path, fmt.Appendf(nil, idleWords, name, tasks), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	stray, _, _ := wordEntry(5, 4)
	m.loadWords(c, "strays", false, stray)
	m.gust("submit", file("strays", 4))
	cmd := exec.CommandContext(m.ctx, testbed.Gust(t), "submit", "--update", file("strays", 3))
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+m.conf)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "stays as it is: cannot rescale count") {
		t.Errorf("a key on the wrong task: %v: %s", err, out)
	}
	m.loadWords(c, "words", false, "")
	m.gust("submit", file("words", 4))
	if plan := m.gust("submit", "--update", "--dry-run", file("words", 3)); !strings.Contains(plan, "keyed state of count: divided from 4 among 3 tasks") {
		t.Errorf("the plan is %s", plan)
	}
	m.expectWords(c, 4, false)
	m.gust("submit", "--update", file("words", 3))
	m.expectWords(c, 3, false)
	m.gust("rollback", "words")
	m.expectWords(c, 4, false)

	renamed := filepath.Join(dir, "renamed.yaml")
	if err := os.WriteFile(renamed, []byte(strings.Replace(fmt.Sprintf(idleWords, "words", 4), "id: count", "id: totals", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	m.gust("submit", "--update", "--rename", "count=totals", renamed)
	if plan := m.gust("submit", "--update", "--dry-run", "--json", renamed); strings.Contains(plan, "left behind") {
		t.Errorf("the update after a rename: %s\n%s", plan, m.gust("state", "ls", "--json"))
	}
}

const idleWords = `name: %s
spouts:
  - {id: source, command: python3 spout.py, fields: [word]}
bolts:
  - {id: count, command: python3 bolt.py, parallelism: %d, inputs: [{from: source}]}
`

func TestAMachineOfAJarIsDrainedAndWiped(t *testing.T) {
	m := newMachines(t, "one", "two", "three")
	m.submit()
	m.acked(numbers / 6)
	name := m.busy()[0]
	id, err := m.site.SupervisorID(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(m.gust("drain", id))
	m.lose(name)
	m.acked(numbers)
	m.replaysExplain(m.judge(m.killWorkers))
}
