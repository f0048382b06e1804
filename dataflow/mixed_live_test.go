// SPDX-License-Identifier: Apache-2.0

//go:build live

package dataflow_test

// This file kills a local run of the mixed job at random moments, and continues it from its state directory.

import (
	"context"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/program"
)

func TestAMixedJobIsExactAfterKills(t *testing.T) {
	const count, variable = 60_000, "GUST_TEST_MIXED_DIR"
	if dir := os.Getenv(variable); dir != "" {
		df := dataflow.New("mixed")
		df.KeyGroups, df.Memory, df.CheckpointInterval = 3, 1<<20, 20*time.Millisecond
		dataflow.To(mixedJob(df, count), "out", files.Sink(filepath.Join(dir, "out"), dataflow.Text()))
		os.Args = []string{"mixed", "--run", "--state-dir", dir}
		program.Main(df.Topology())
		return
	}

	dir, kills := t.TempDir(), 0
	for limit := 100 * time.Millisecond; ; limit += limit / 16 {
		ctx, cancel := context.WithTimeout(t.Context(), limit/2+rand.N(limit))
		child := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), variable+"="+dir, "TMPDIR="+dir)
		output, err := child.CombinedOutput()
		killed := ctx.Err() != nil
		if cancel(); err == nil {
			break
		}
		if kills++; !killed || child.ProcessState.ExitCode() > 0 || limit > 5*time.Minute {
			t.Fatalf("run %d: %v\n%s", kills, err, output)
		}
	}
	parts, err := filepath.Glob(filepath.Join(dir, "out", "part-*"))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, part := range parts {
		text, err := os.ReadFile(part)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")...)
	}
	t.Logf("%d results in %d files, after %d kills", len(got), len(parts), kills)
	expectMixed(t, got, count)
}
