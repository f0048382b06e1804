// SPDX-License-Identifier: Apache-2.0

// This file stops the dataflow testdata/job halfway on a release, and lets today's build finish it.

package upgrade

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

// eventsPerFile is the length of each of the job's two input files.
const eventsPerFile = 20

func TestStoredCheckpoints(t *testing.T) {
	job := buildProgram(t, todaysSource(t), "job")
	for _, v := range variants() {
		t.Run(v.dir, func(t *testing.T) {
			t.Setenv("UPGRADE_OPERATORS", v.since)
			eachArchiveSince(t, v.since, func(t *testing.T, dir string) {
				t.Helper()
				finishJob(t, job, filepath.Join(dir, v.dir))
			})
		})
	}
}

// todaysSource returns the checkout, for a test that builds a dataflow with it.
func todaysSource(t *testing.T) string {
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	testbed.Input(filepath.Join(root, "dataflow"))
	testbed.Input(filepath.Join(root, "program"))
	return root
}

// variant is the job with the operators that a release has added, and its directory in the archives.
type variant struct{ since, dir string }

func variants() []variant { return []variant{{"0.2.0", "dataflow"}, {"0.3.0", "dataflow-0.3.0"}} }

func finishJob(t *testing.T, job, dir string) {
	t.Helper()
	stopped := filepath.Join(dir, "stopped")
	writeEvents(t, stopped, 1)
	testbed.Must(t, jobCommand(t, job, stopped, "--state-dir", "state").Run())
	want := results(t, filepath.Join(dir, "whole"))
	if diff := cmp.Diff(want, results(t, stopped)); diff != "" {
		t.Errorf("the results differ from those of the release's uninterrupted run:\n%s", diff)
	}
}

// recordDataflow records each variant of the job.
func recordDataflow(t *testing.T, dir, source string) {
	t.Helper()
	job := buildProgram(t, source, "job")
	for _, v := range variants() {
		t.Setenv("UPGRADE_OPERATORS", v.since)
		recordJob(t, job, filepath.Join(dir, v.dir))
	}
}

// recordJob runs the job twice: in "whole" on both files, and in "stopped" until it has a checkpoint after the first file.
func recordJob(t *testing.T, job, dir string) {
	t.Helper()
	whole := filepath.Join(dir, "whole")
	stopped := filepath.Join(dir, "stopped")
	writeEvents(t, whole, 0)
	writeEvents(t, whole, 1)
	testbed.Must(t, jobCommand(t, job, whole).Run())

	writeEvents(t, stopped, 0)
	cmd := jobCommand(t, job, stopped, "--state-dir", "state")
	cmd.Env = append(cmd.Environ(), "UPGRADE_WATCH=1")
	testbed.Must(t, cmd.Start())
	await(t, "a checkpoint after the first file", func() (bool, error) { return len(results(t, stopped)) >= eventsPerFile, nil })
	testbed.Must(t, cmd.Process.Kill()) // A clean stop would add a checkpoint without a transaction of the sink.
	_ = cmd.Wait()                      // it reports the kill
	if lines := results(t, stopped); len(lines) != eventsPerFile {
		t.Fatalf("the checkpoint lacks the windows and timers that have fired already: %q", lines)
	}
}

func jobCommand(t *testing.T, job, dir string, flags ...string) *exec.Cmd {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, job, append([]string{"--run"}, flags...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	return cmd
}

// writeEvents writes an input file. The events are a second apart, and those of both files fall into the same minute.
func writeEvents(t *testing.T, dir string, file int) {
	t.Helper()
	var text []byte
	for i := file * eventsPerFile; i < (file+1)*eventsPerFile; i++ {
		text = fmt.Appendf(text, `{"Key": "key-%d", "Second": %d}`+"\n", i%5, 6000+i)
	}
	in := filepath.Join(dir, "in")
	testbed.Must(t, os.MkdirAll(in, 0o700), os.WriteFile(filepath.Join(in, fmt.Sprint(file, ".jsonl")), text, 0o600))
}

// results returns the sorted lines that the job has committed.
func results(t *testing.T, dir string) (lines []string) {
	t.Helper()
	parts, err := filepath.Glob(filepath.Join(dir, "out", "part-*"))
	testbed.Must(t, err)
	for _, part := range parts {
		text, err := os.ReadFile(part)
		testbed.Must(t, err)
		lines = slices.AppendSeq(lines, strings.Lines(string(text)))
	}
	slices.Sort(lines)
	return lines
}
