// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the migration guide's steps for what does not move by itself: Pacemaker, the HDFS blob store and Trident's state.

package versions

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	api "github.com/gust-stream/gust/thrift/storm"
)

func noFault(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// command runs gust with a cluster's storm.yaml.
func (s running) command(t *testing.T, args ...string) (string, error) {
	t.Helper()
	binary := testbed.Gust(t)
	home := testbed.Need(t, testbed.Home)
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Env = append(os.Environ(), "STORM_HOME="+home, "STORM_CONF_DIR="+s.cluster.ClientConf())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s running) mustRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := s.command(t, args...)
	if err != nil {
		t.Fatalf("gust %v: %v\n%s", args, err, out)
	}
	return out
}

// useStockWithHDFS makes the harness run a stock Storm whose extlib has Storm's HDFS blob store.
func useStockWithHDFS(t *testing.T) {
	t.Helper()
	testbed.NeedPart(t, "build/storm-hdfs", "make storm-hdfs")
	testbed.UseStorm2(t) // The HDFS blob store is that of Storm 2.8, whose Hadoop cannot log in on Java 24 or later.
	root, err := testbed.Root()
	noFault(t, err)
	stock := testbed.Need(t, testbed.Stock)
	jars := filepath.Join(root, "build", "storm-hdfs")
	if _, err := os.Stat(jars); err != nil {
		t.Fatalf("%v; make storm-hdfs downloads it", err)
	}
	entries, err := os.ReadDir(stock)
	noFault(t, err)
	home := t.TempDir()
	noFault(t, os.Symlink(jars, filepath.Join(home, "extlib")))
	for _, e := range entries {
		if e.Name() != "extlib" {
			noFault(t, os.Symlink(filepath.Join(stock, e.Name()), filepath.Join(home, e.Name())))
		}
	}
	t.Setenv("GUST_STORM_STOCK", home)
}

// TestLeavingPacemakerAndHDFS takes over a stock cluster that uses both. Storm's HdfsBlobStore runs on Hadoop's local file system.
func TestLeavingPacemakerAndHDFS(t *testing.T) {
	useStockWithHDFS(t)
	hdfs, port := t.TempDir(), testbed.Port(t)
	cluster := gustcluster.NewStock(t,
		"storm.cluster.state.store: org.apache.storm.cluster.PaceMakerStateStorageFactory", "pacemaker.servers: [localhost]", fmt.Sprint("pacemaker.port: ", port),
		"nimbus.blobstore.class: org.apache.storm.hdfs.blobstore.HdfsBlobStore", "blobstore.dir: file://"+hdfs,
		"supervisor.blobstore.class: org.apache.storm.hdfs.blobstore.HdfsClientBlobStore", "executor.metrics.frequency.secs: 2")
	noFault(t, cluster.StartClass(t.Context(), "pacemaker", "org.apache.storm.pacemaker.Pacemaker", port))
	s := open(t, cluster)
	file := filepath.Join(t.TempDir(), "table")
	noFault(t, os.WriteFile(file, []byte("a user's blob"), 0o600))
	w := s.submit(t, "WordCount", "words", nil)
	first := w.acking(t)
	s.mustRun(t, "storm", "blobstore", "create", "-f", file, "-a", "o::rwa", "table")
	if out, _ := s.command(t, "doctor"); !strings.Contains(out, "keeps blobs on its local disk") || !strings.Contains(out, "heartbeats in ZooKeeper") {
		t.Errorf("gust doctor does not name both:\n%s", out)
	}

	noFault(t, cluster.Kill(gustcluster.Nimbus))
	if out, err := exec.CommandContext(t.Context(), "cp", "-rp", filepath.Join(hdfs, "blobs"), cluster.LocalDir(gustcluster.Nimbus)).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	yaml := filepath.Join(cluster.ClientConf(), "storm.yaml")
	text, err := os.ReadFile(yaml)
	noFault(t, err)
	noFault(t, os.WriteFile(yaml, regexp.MustCompile(`(?m)^(storm.cluster.state.store|pacemaker\.|\w+.blobstore.class|blobstore.dir).*\n`).ReplaceAll(text, nil), 0o600))
	cluster.Stock[gustcluster.Nimbus] = false
	noFault(t, cluster.StartDaemon(t.Context(), gustcluster.Nimbus))
	noFault(t, cluster.Swap(t.Context(), gustcluster.Supervisor))
	noFault(t, os.RemoveAll(filepath.Join(hdfs, "blobs")))
	w.await(t, "gust's Nimbus to serve the user's blob", func() (bool, error) {
		out, _ := s.command(t, "storm", "blobstore", "cat", "table")
		return out == "a user's blob", nil
	})
	w.await(t, "the supervisor to compare the topology's three blobs with their new versions", func() (bool, error) {
		out, err := os.ReadFile(filepath.Join(cluster.Dir, gustcluster.Supervisor+".out"))
		return bytes.Count(out, []byte("with the same content")) >= 3, err
	})
	w.goingOn(t, first)

	s.mustRun(t, "storm", "kill_workers")
	w.gone(t, first)
	noFault(t, cluster.Kill("pacemaker"))
	w.acking(t, first)
	nimbus, err := leader.Dial(t.Context(), leader.Config{Seeds: []string{"localhost"}, Port: cluster.NimbusPort})
	noFault(t, err)
	defer func() { _ = nimbus.Close() }()
	w.await(t, "statistics without Pacemaker", func() (bool, error) {
		info, err := nimbus.GetTopologyInfoByName(t.Context(), "words")
		return err == nil && slices.ContainsFunc(info.Executors, func(e *api.ExecutorSummary) bool { return e.Stats != nil }), err
	})
	jars, err := filepath.Glob(filepath.Join(cluster.LocalDir(gustcluster.Nimbus), "supervisor", "stormdist", "*", "stormjar.jar"))
	noFault(t, err)
	jar, err := os.ReadFile(jars[0])
	noFault(t, err)
	if got := s.mustRun(t, "storm", "blobstore", "cat", filepath.Base(filepath.Dir(jars[0]))+"-stormjar.jar"); !bytes.Equal([]byte(got), jar) {
		t.Error("Nimbus does not have the topology's JAR")
	}
}

// batches returns the numbers of the batches that a TridentWordCount has acked.
func (w work) batches(t *testing.T, atLeast int) (numbers []int) {
	t.Helper()
	w.await(t, "acked batches", func() (bool, error) {
		book, err := ledger.Read(w.out)
		if err != nil {
			return false, err
		}
		numbers = nil
		for _, line := range book.Verb("batches", "acked") {
			n, err := strconv.Atoi(line.Cells[0])
			if err != nil {
				return false, err
			}
			numbers = append(numbers, n)
		}
		return len(numbers) >= atLeast, nil
	})
	return numbers
}

// TestTridentContinuesOnAnotherZooKeeper runs a Trident topology on stock Storm and Apache ZooKeeper, and then on gust dev with its own server.
func TestTridentContinuesOnAnotherZooKeeper(t *testing.T) {
	stock := gustcluster.NewStock(t)
	old := open(t, stock)
	gust := gustcluster.NewDev(t)
	next := open(t, gust)
	before := old.submit(t, "TridentWordCount", "counts", nil)
	before.batches(t, 10)
	from := fmt.Sprint("localhost:", stock.ZooKeeperPort)
	out, _ := next.command(t, "doctor", "-c", fmt.Sprint("nimbus.thrift.port=", stock.NimbusPort))
	if !strings.Contains(out, "gust copy-transactional --from "+from+"/transactional") {
		t.Errorf("gust doctor does not warn:\n%s", out)
	}
	if out, err := next.command(t, "copy-transactional", "--from", from); err == nil || !strings.Contains(out, "a topology still uses it") {
		t.Errorf("a copy while the topology runs: %v\n%s", err, out)
	}
	old.mustRun(t, "storm", "kill", "counts", "-w", "0")
	before.await(t, "the workers to stop", func() (bool, error) {
		pids, err := stock.JavaWorkers()
		return len(pids) == 0, err
	})
	last := slices.Max(before.batches(t, 10))
	if out := next.mustRun(t, "copy-transactional", "--from", from, "--wait", "1s"); !strings.Contains(out, `"sentences": copied`) {
		t.Errorf("the copy says:\n%s", out)
	}
	// The spout hears of a batch's success after the coordinator has stored it, so up to topology.max.spout.pending are not in the ledger.
	if first := slices.Min(next.submit(t, "TridentWordCount", "counts", nil).batches(t, 3)); first <= last || first > last+3 {
		t.Errorf("the old cluster ended with batch %d, and the new one began with %d", last, first)
	}
}
