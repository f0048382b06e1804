// SPDX-License-Identifier: Apache-2.0

// This file compares a job's output with that of a plain loop, and has the one case that every test run includes.

package dataflow

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/thrift/leader"
)

// job is a submitted dataflow.
type job struct {
	*rig.Cluster

	t         *testing.T
	name, dir string
}

// submit submits a variant of the dataflow under a new name, and waits for its first output.
func submit(t *testing.T, c *rig.Cluster, name, variant string, args ...string) *job {
	t.Helper()
	j := &job{Cluster: c.For(t), t: t, name: name, dir: t.TempDir()}
	j.Must(j.submit(variant, args...))
	j.progress()
	return j
}

func (j *job) submit(variant string, args ...string) error {
	return j.Submit(j.name, map[string]string{dirSetting: j.dir, variantSetting: variant}, args...)
}

func (j *job) committed() []string {
	paths, _ := filepath.Glob(filepath.Join(j.dir, "part-*")) // the pattern is valid
	return paths
}

func (j *job) outputs() int { return len(j.committed()) }

// progress waits until the job has committed output of a checkpoint that was not prepared before the call.
func (j *job) progress() {
	j.t.Helper()
	const sinkTasks = 2
	before := j.outputs()
	j.Await("more output of "+j.name, func() bool { return j.outputs() > before+2*sinkTasks })
}

// reference returns the lines that the job must write, sorted.
func reference() (lines []string) {
	type pane struct {
		window time.Duration
		start  int64
		key    int
	}
	sums := map[pane]int64{}
	for i := range int64(splits * perSplit) {
		e := eventAt(int(i%splits), i/splits)
		for _, window := range [...]time.Duration{shortWindow, longWindow} {
			sums[pane{window, i / splits / window.Milliseconds() * window.Milliseconds(), e.Key}] += e.Value
		}
	}
	for p, sum := range sums {
		lines = append(lines, line(p.window, p.start, p.key, sum))
	}
	slices.Sort(lines)
	return lines
}

// finish lets the source end, and returns the first difference between the output and the reference, or "".
func (j *job) finish() string {
	j.t.Helper()
	j.Must(os.WriteFile(filepath.Join(j.dir, finishFile), nil, 0o600))
	var got []string
	read, last := map[string]bool{}, 0
	collect := func() {
		for _, path := range j.committed() {
			if !read[path] {
				text, err := os.ReadFile(path)
				j.Must(err)
				read[path], got = true, append(got, strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")...)
				last += strings.Count(string(text), "window "+longWindow.String())
			}
		}
	}
	want := reference()
	j.Await("the last results of "+j.name, func() bool {
		collect()
		pending, _ := filepath.Glob(filepath.Join(j.dir, ".part-*"))
		return last >= keys && len(pending) == 0 && len(got) >= len(want)
	})
	collect()
	slices.Sort(got)
	for i := range max(len(got), len(want)) {
		if i >= len(want) || got[i] != want[i] {
			return fmt.Sprintf("there are %d lines instead of %d; line %d is %q instead of %q", len(got), len(want), i, got[i], want[min(i, len(want)-1)])
		}
	}
	return ""
}

// expectExact lets the job end, checks its output and kills it.
func (j *job) expectExact() {
	j.t.Helper()
	if difference := j.finish(); difference != "" {
		j.t.Error(difference)
	}
	j.Kill(j.name)
}

// emitted returns how many records the source has sent, according to Storm's page of the topology.
func (j *job) emitted() (records int64) {
	j.t.Helper()
	id, err := j.TopologyID(j.t.Context(), j.name)
	j.Must(err)
	j.Must(j.Ask(j.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) error {
		page, err := nimbus.GetTopologyPageInfo(ctx, id, ":all-time", false)
		if err == nil && page.IDToSpoutAggStats["events"] != nil {
			records = page.IDToSpoutAggStats["events"].GetCommonStats().GetEmitted()
		}
		return err
	}))
	return records
}

//testrun:quick
func TestExactAfterAWorkerDiesInACheckpoint(t *testing.T) {
	c := rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}})
	j := submit(t, c, "sums", "", "-c", "executor.metrics.frequency.secs=1")
	j.Must(j.StopAt("after-state-prepare").Kill())
	j.progress()
	j.Await("statistics on Storm's page", func() bool { return j.emitted() > 0 })
	j.expectExact()
}
