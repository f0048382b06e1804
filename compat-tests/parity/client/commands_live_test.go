// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares the output of Storm's commands on gust and on Storm.

package client

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestCommands compares what Storm's commands print on gust with what they print on stock.
func TestCommands(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	gustcluster.Need(t, testbed.JVMBudget)
	mode := os.Getenv("GUST_COMPAT")
	path := filepath.Join("testdata", harness.Version+".txt")
	var want string
	switch mode {
	case "":
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want = string(text)
	case "live", "record":
		cluster := gustcluster.NewStock(t)
		want = operate(t, cluster)
	default:
		t.Fatalf("GUST_COMPAT is %q: not record, live or empty", mode)
	}
	if mode == "record" {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	// Where Storm says "Internal error", gust names the cause.
	want = strings.NewReplacer(
		"Internal error processing updateBlobReplication", `change the replication of blob "one": every Nimbus holds one replica`,
		"Internal error processing activate", "No transition for event: ACTIVATE, status: KILLED storm-id: python-<id>",
	).Replace(want)
	cluster := gustcluster.NewDev(t, gustcluster.StormWorkers)
	if diff := cmp.Diff(want, operate(t, cluster)); diff != "" {
		t.Errorf("(-stock +gust):\n%s", diff)
	}
}

// operate plays the session on a cluster and gives its transcript.
func operate(t *testing.T, cluster *gustcluster.Site) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	defer func() { // The next cluster starts within the same test.
		if err := cluster.Stop(); err != nil {
			t.Errorf("stop %s: %v", cluster.Kind(), err)
		}
	}()
	if err := cluster.Start(ctx); err != nil {
		t.Fatalf("start %s: %v", cluster.Kind(), err)
	}
	work := t.TempDir()
	for name, main := range map[string]string{"words": "WordCount", "python": "PythonWordCount"} {
		if err := submit(ctx, cluster, main, name, filepath.Join(work, name)); err != nil {
			t.Fatalf("%s: %v", cluster.Kind(), err)
		}
	}
	for _, name := range []string{"one", "two"} {
		if err := os.WriteFile(filepath.Join(work, name), []byte("this is "+name+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	on, err := openSession(ctx, t, cluster)
	if err != nil {
		t.Fatal(err)
	}
	transcript, err := on.play(steps(work))
	if err := on.close(); err != nil {
		t.Errorf("end of the session: %v", err)
	}
	if err != nil {
		t.Fatalf("%s: %v\n%s", cluster.Kind(), err, transcript)
	}
	return strings.ReplaceAll(transcript, work, "<dir>")
}
