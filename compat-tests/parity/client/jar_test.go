// SPDX-License-Identifier: Apache-2.0

// This file tests gust's own storm jar.

//testrun:divide

package client

import (
	"archive/zip"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/takeover/versions/facts"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestJar submits by storm jar with all its options: a file in place of storm.yaml, a value over it, and a further JAR, which
// must be on the worker's class path.
func TestJar(t *testing.T) {
	gustcluster.Need(t, 2)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cluster := gustcluster.NewDev(t, gustcluster.StormWorkers)
	if err := cluster.Start(ctx); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	jar := testbed.Need(t, harness.Jar)
	hook, err := facts.Compile(ctx, dir)
	if err != nil {
		t.Fatal(err)
	}
	// The file has the ports; the value on the line must win over the one in it.
	conf := filepath.Join(dir, "other.yaml")
	text := fmt.Sprintf("nimbus.seeds: [\"localhost\"]\nnimbus.thrift.port: %d\ntopology.workers: 3\n", cluster.NimbusPort)
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	out := filepath.Join(dir, "results")
	args := []string{
		"jar", jar, "org.gust.compat.WordCount", "words", out, "compat.rows=60000", "compat.pause.ms=5",
		"--config", conf, "--jars", marked(t, dir), "-c", "topology.workers=2",
	}
	options := hook.Conf("gust/marker.txt")
	for _, key := range slices.Sorted(maps.Keys(options)) {
		args = append(args, "-c", key+"="+options[key])
	}
	if said, err := storm(ctx, t, args...); err != nil {
		t.Fatalf("storm jar: %v\n%s", err, said)
	}
	if err := awaitAck(ctx, out); err != nil {
		t.Fatal(err)
	}

	var pids []int
	err = testbed.Await(ctx, "facts of both workers", 50*time.Millisecond, func() (bool, error) {
		if pids, err = cluster.JavaWorkers(); err != nil {
			return false, err
		}
		for _, pid := range pids {
			if _, ok, err := hook.Read(pid); !ok || err != nil {
				return false, err
			}
		}
		return len(pids) == 2, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	where := regexp.MustCompile(`^jar:file:.*/dep-extra-[-0-9a-f]+\.jar(\.\d+)?!/gust/marker\.txt$`)
	for _, pid := range pids {
		got, _, err := hook.Read(pid)
		if err != nil {
			t.Fatal(err)
		}
		if !where.MatchString(got.Resource) {
			t.Errorf("worker %d found the marker of the further JAR at %q", pid, got.Resource)
		}
	}
	if said, err := storm(ctx, t, "kill", "words", "-w", "0", "--config", conf); err != nil {
		t.Errorf("storm kill: %v\n%s", err, said)
	}
}

// TestJarRefuses checks what storm jar says about lines that cannot work.
func TestJarRefuses(t *testing.T) {
	t.Parallel()
	gustcluster.Need(t, 1)
	jar := testbed.Need(t, harness.Jar)
	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"Artifacts", []string{jar, "Main", "--artifacts", "a:b"}, "--artifacts takes GROUP:ARTIFACT"},
		{"Repositories", []string{jar, "Main", "--artifactRepositories", "http://localhost"}, "--artifactRepositories takes NAME^URL"},
		{"NoMain", []string{jar}, "needs a topology JAR and a main class"},
		{"NoJar", []string{"none.jar", "Main"}, "none.jar"},
		{"NoDependency", []string{jar, "Main", "--jars", "none.jar"}, "none.jar"},
		{"NoConf", []string{jar, "Main", "--config", "none.yaml"}, "none.yaml"},
		{"NoValue", []string{jar, "Main", "--jars"}, "--jars needs a value"},
		{"NoPair", []string{jar, "Main", "-c", "topology.workers"}, "topology.workers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			said, err := storm(t.Context(), t, append([]string{"jar"}, c.args...)...)
			if err == nil {
				t.Error("storm jar ends well")
			}
			if !strings.Contains(said, c.want) || strings.Count(said, "\n") > 3 {
				t.Errorf("said %q, want a few lines with %q", said, c.want)
			}
		})
	}
}

// marked makes a JAR with a file that no other JAR has.
func marked(t *testing.T, dir string) string {
	t.Helper()
	path := filepath.Join(dir, "extra.jar")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	jar := zip.NewWriter(file)
	entry, err := jar.Create("gust/marker.txt")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := entry.Write([]byte("here\n")); err != nil {
		t.Fatal(err)
	}
	if err := jar.Close(); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

// storm runs gust under the name of Storm's own script, with the Storm home of the harness.
func storm(ctx context.Context, t *testing.T, args ...string) (string, error) {
	t.Helper()
	binary := testbed.Gust(t)
	home := testbed.Need(t, testbed.Home)
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Args[0] = "storm"
	cmd.Env = append(os.Environ(), "STORM_HOME="+home, "STORM_CONF_DIR=", "STORM_JAR_JVM_OPTS=-Xmx128m")
	out, err := cmd.CombinedOutput()
	return string(out), err
}
