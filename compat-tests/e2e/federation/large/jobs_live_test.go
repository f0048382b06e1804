// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file submits the topology and the dataflow, and checks their results.

//testrun:divide

package large

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// eventually waits until a check passes.
func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	testbed.Poll{Limit: 2 * time.Minute, Every: 500 * time.Millisecond}.Retry(t, what, check)
}

// try runs a command of gust in a site, and returns its standard output.
func try(t *testing.T, s *gustcluster.Site, env []string, args ...string) (string, error) {
	t.Helper()
	var complaints strings.Builder
	cmd := exec.CommandContext(t.Context(), testbed.Gust(t), args...)
	cmd.Env = slices.Concat(cmd.Environ(), env, []string{"STORM_CONF_DIR=" + s.ClientConf()})
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("gust %.100s: %w: %s", strings.Join(args, " "), err, &complaints)
	}
	return string(out), err
}

func buildProgram(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "program")
	harness.Build(t, program, "program")
	return program
}

// linesOf returns the complete lines of the files that match a pattern, by file.
func linesOf(t *testing.T, dir, pattern string) map[string][]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	testbed.Must(t, err)
	all := map[string][]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		testbed.Must(t, err)
		lines := strings.Split(string(text), "\n")
		all[filepath.Base(path)] = lines[:len(lines)-1]
	}
	return all
}

// idsJob is the submitted topology.
type idsJob struct {
	t     *testing.T
	dir   string
	tasks int
}

func submitIDs(t *testing.T, home *gustcluster.Site, program string, tasks int, conf ...string) idsJob {
	t.Helper()
	j := idsJob{t, t.TempDir(), tasks}
	args := []string{"submit", program}
	for _, entry := range conf {
		args = append(args, "-c", entry)
	}
	_, err := try(t, home, []string{DirVariable + "=" + j.dir, fmt.Sprint(TasksVariable, "=", tasks)}, args...)
	testbed.Must(t, err)
	return j
}

// awaitAcks waits until each spout task has that many more acks.
func (j idsJob) awaitAcks(more int) {
	j.t.Helper()
	before := linesOf(j.t, j.dir, ackedFiles+"*")
	eventually(j.t, "acks in each spout task", func() error {
		now := linesOf(j.t, j.dir, ackedFiles+"*")
		for file, ids := range now {
			if len(ids) < len(before[file])+more {
				return fmt.Errorf("%s has grown from %d to %d", file, len(before[file]), len(ids))
			}
		}
		if len(now) < j.tasks {
			return fmt.Errorf("%d of %d tasks have started", len(now), j.tasks)
		}
		return nil
	})
}

// expectWhole waits for new acks, and then until the states have every tuple that has ever been acked. It returns their number.
func (j idsJob) expectWhole() int {
	j.t.Helper()
	j.awaitAcks(2)
	var missing []string
	for _, ids := range linesOf(j.t, j.dir, ackedFiles+"*") {
		missing = append(missing, ids...)
	}
	acked := len(missing)
	for file := range linesOf(j.t, j.dir, keptFiles+"*") {
		testbed.Must(j.t, os.Remove(filepath.Join(j.dir, file)))
	}
	ask := filepath.Join(j.dir, askFile)
	testbed.Must(j.t, os.WriteFile(ask, nil, 0o600))
	eventually(j.t, "all acked tuples to be in the state", func() error {
		kept := map[string]bool{}
		lists := linesOf(j.t, j.dir, keptFiles+"*")
		for _, ids := range lists {
			for _, id := range ids {
				kept[id] = true
			}
		}
		missing = slices.DeleteFunc(missing, func(id string) bool { return kept[id] })
		if len(missing) > 0 {
			return fmt.Errorf("%d tasks have answered, and %d of %d tuples are missing: %.500s", len(lists), len(missing), acked, strings.Join(missing, " "))
		}
		return nil
	})
	testbed.Must(j.t, os.Remove(ask))
	return acked
}

// sumsJob is the submitted dataflow.
type sumsJob struct {
	t     *testing.T
	dir   string
	sites int
}

// submitSums submits the dataflow in the first of the sites.
func submitSums(t *testing.T, home *gustcluster.Site, program string, sites []string) sumsJob {
	t.Helper()
	j := sumsJob{t, t.TempDir(), len(sites)}
	_, err := try(t, home, []string{DirVariable + "=" + j.dir, SitesVariable + "=" + strings.Join(sites, " ")}, "submit", program)
	testbed.Must(t, err)
	return j
}

func (j sumsJob) output() (all []string) {
	j.t.Helper()
	for _, lines := range linesOf(j.t, filepath.Join(j.dir, outputDir), "part-*") {
		all = append(all, lines...)
	}
	return all
}

// awaitOutput waits for another window, which needs every site.
func (j sumsJob) awaitOutput() {
	j.t.Helper()
	before := len(j.output())
	eventually(j.t, "more results of the dataflow", func() error {
		if len(j.output()) == before {
			return fmt.Errorf("there are still %d", before)
		}
		return nil
	})
}

// expectExact lets the sources end, and compares the output with that of a plain loop.
func (j sumsJob) expectExact() {
	j.t.Helper()
	type pane struct {
		start int64
		key   int
	}
	want := map[pane]int64{}
	for site := range j.sites {
		for index := range int64(eventsPerSite) {
			e, at := eventAt(site, index)
			want[pane{at.Truncate(window).UnixMilli(), e.Key}] += e.Value
		}
	}
	testbed.Must(j.t, os.WriteFile(filepath.Join(j.dir, finishFile), nil, 0o600))
	eventually(j.t, "the last results of the dataflow", func() error {
		if have := len(j.output()); have < len(want) {
			return fmt.Errorf("there are %d of %d", have, len(want))
		}
		return nil
	})
	for _, line := range j.output() {
		var got sum
		testbed.Must(j.t, json.Unmarshal([]byte(line), &got))
		at := pane{got.Start, got.Key}
		if value, expected := want[at]; !expected || value != got.Value {
			j.t.Fatalf("the result %s is repeated, or should be %d", line, value)
		}
		delete(want, at)
	}
}
