// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests the commands of gust's storm that need Apache Storm's servers or Maven.

package client

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestStormOnStock runs gust's storm command against Apache Storm's Nimbus, supervisor and ZooKeeper.
func TestStormOnStock(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	gustcluster.Need(t, testbed.JVMBudget)
	ctx, cancel := context.WithTimeout(t.Context(), 2*limit)
	defer cancel()
	cluster := gustcluster.NewStock(t, "executor.metrics.frequency.secs: 1")
	if err := cluster.Start(ctx); err != nil {
		t.Fatal(err)
	}
	jar := testbed.Need(t, harness.Jar)
	dir := t.TempDir()
	file, out := filepath.Join(dir, "blob"), filepath.Join(dir, "out")
	if err := os.WriteFile(file, []byte(strings.Repeat("line\n", 100_000)), 0o644); err != nil {
		t.Fatal(err)
	}
	expect := func(succeeds bool, pattern string, args ...string) {
		t.Helper()
		said, err := storm(ctx, t, append([]string{"--config", cluster.ClientConf()}, args...)...)
		if (err == nil) != succeeds || !regexp.MustCompile(pattern).MatchString(said) {
			t.Fatalf("storm %q: %v; want a match of %s in:\n%.3000s", args, err, pattern, said)
		}
	}
	expect(true, "Successfully created one", "blobstore", "create", "one", "-f", file, "-a", "u:alice:r")
	expect(false, `blob "one" already exists`, "blobstore", "create", "one", "-f", file)
	expect(true, `^(line\n)+$`, "blobstore", "cat", "one")
	expect(true, "Successfully updated", "blobstore", "update", "one", "-f", os.DevNull)
	expect(true, `^$`, "blobstore", "cat", "one")
	expect(true, "Setting ACL", "blobstore", "set-acl", "one", "-s", "bob:rw")
	expect(true, `^one \d+ \[u:bob:rw-, o::rwa\]\n$`, "blobstore", "list")
	expect(true, "Current replication factor 1", "blobstore", "replication", "--read", "one")
	expect(true, "deleted one", "blobstore", "delete", "one")
	expect(false, `blob "one" does not exist`, "blobstore", "cat", "one")
	expect(true, fmt.Sprintf(`^localhost %d /.*\.jar\n$`, cluster.NimbusPort), "shell", dir, "echo")

	// commons-text depends on commons-lang3, and commons-csv on commons-io and commons-codec.
	expect(true, "", "jar", jar, "org.gust.compat.WordCount", "words", out, "compat.rows=60000", "compat.pause.ms=5", "-c", "topology.workers=1",
		"--artifacts", "org.apache.commons:commons-text:1.12.0,org.apache.commons:commons-csv:1.11.0^commons-io")
	expect(true, `^dep-commons-codec-commons-codec-jar-.*\ndep-org.apache.commons-commons-csv-jar-1.11.0.*jar .*\n`+
		`dep-org.apache.commons-commons-lang3-.*\ndep-org.apache.commons-commons-text-.*\nwords-`, "blobstore", "list")
	if err := awaitAck(ctx, out); err != nil {
		t.Fatal(err)
	}
	expect(true, `(?s)Available components for words.*\nsplit\n`, "monitor", "words")
	expect(true, `"hostname": "localhost"`, "admin", "print_super")
	expect(true, `"executor_node_port"`, "admin", "print_assignment")
	expect(true, `^\[words-1-\d+\]\n$`, "admin", "zk_cli", "ls", "/storms")
	expect(true, "No topology is corrupt", "admin", "remove_corrupt_topologies")
	expect(true, `^Killed worker .* \(pid \d+\)\n$`, "kill_workers")
}

// TestLocal runs a topology in Storm's LocalCluster.
func TestLocal(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	gustcluster.Need(t, testbed.JVMBudget)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	home := testbed.Need(t, testbed.Stock)
	jar := testbed.Need(t, harness.Jar)
	dir := t.TempDir()
	out := filepath.Join(dir, "out")
	said, err := storm(ctx, t, "local", jar, "org.gust.compat.WordCount", "words", out, "--local-ttl", "20", "--storm-home", home, "-c", "storm.log.dir="+dir)
	if err != nil {
		t.Fatalf("storm local: %v\n%s", err, said)
	}
	if book, err := ledger.Read(out); err != nil || len(book.Verb("sentences", "acked")) == 0 {
		t.Errorf("no tuple was acked: %v\n%s", err, said)
	}
}
