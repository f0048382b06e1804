// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// start runs a cluster with topologies; each is a main class, a name and entries of its conf.
func start(t *testing.T, cluster *gustcluster.Site, topologies ...[]string) {
	t.Helper()
	testbed.Must(t, cluster.Start(t.Context()))
	for _, args := range topologies {
		_, err := harness.Submit(t.Context(), cluster.Dir, harness.Submission{
			Main: "org.gust.compat." + args[0], Args: append([]string{args[1], filepath.Join(cluster.Dir, "out")}, args[2:]...),
		})
		testbed.Must(t, err)
	}
}

// These are the verdicts of "gust doctor --json".
const (
	works   = "works"
	differs = "differs"
)

type finding struct{ Subject, Verdict, Detail string }

// report is what "gust doctor --json" has printed, and its exit status.
type report struct {
	Counts   map[string]int
	Findings []finding
	State    map[string]struct{ Components map[string]any }
	text     []byte
	status   int
}

// command runs gust with the cluster's conf, and asks for JSON.
func command(t *testing.T, cluster *gustcluster.Site, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testbed.Gust(t), append(args, "--config", filepath.Join(cluster.ClientConf(), "storm.yaml"), "--json")...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "STORM_HOME="+testbed.Need(t, testbed.Home)), t.Output()
	return cmd
}

func examine(t *testing.T, cluster *gustcluster.Site, flags ...string) (r report) {
	t.Helper()
	cmd := command(t, cluster, append([]string{"doctor", "--daemons", "nimbus,supervisor", "--timeout", "1m"}, flags...)...)
	r.text, _ = cmd.Output() // the status is part of the result
	testbed.Must(t, json.Unmarshal(r.text, &r))
	r.status = cmd.ProcessState.ExitCode()
	return r
}

func (r report) has(verdict, subject, detail string) bool {
	return slices.ContainsFunc(r.Findings, func(f finding) bool {
		return f.Verdict == verdict && strings.HasPrefix(f.Subject, subject) && strings.Contains(f.Detail, detail)
	})
}

func (r report) want(t *testing.T, verdict, subject, detail string) {
	t.Helper()
	if !r.has(verdict, subject, detail) {
		t.Errorf("no finding %s %q with %q", verdict, subject, detail)
	}
}

// examineRunning waits until the worker of the topology "plain" listens, and prints the report if the test fails.
func examineRunning(t *testing.T, cluster *gustcluster.Site) (r report) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the doctor printed %s", r.text)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	testbed.Must(t, testbed.Await(ctx, "a worker on its port", 50*time.Millisecond, func() (bool, error) {
		r = examine(t, cluster, "--no-fields")
		return r.has(works, "port", "in use by a worker") && !r.has(differs, "", "it has no workers"), nil
	}))
	return r
}

// checkFields expects both commands to find the map of the topology "plain", and the doctor to find Trident's state too.
func checkFields(t *testing.T, cluster *gustcluster.Site) {
	t.Helper()
	_, err := harness.Submit(t.Context(), cluster.Dir, harness.Submission{
		Main: "org.gust.compat.TridentWordCount", Args: []string{"trident", filepath.Join(cluster.Dir, "out"), "topology.workers=1"},
	})
	testbed.Must(t, err)
	r := examine(t, cluster)
	r.want(t, works, "plain", "count, field counts: lost in a crash; can be kept as a compact map")
	r.want(t, works, "plain", `gust.state.fields: {"count":["counts"]}`)
	r.want(t, works, "trident", "gust.state.trident: true")

	var rows []struct {
		Component string
		State     map[string]any
	}
	out, err := command(t, cluster, "explain", "plain").Output()
	testbed.Must(t, err, json.Unmarshal(out, &rows))
	explained := map[string]any{}
	for _, row := range rows {
		if row.State != nil {
			delete(row.State, "configuration") // The doctor prints it once for the topology.
			explained[row.Component] = row.State
		}
	}
	if !reflect.DeepEqual(explained, r.State["plain"].Components) {
		t.Errorf("the doctor found %v, and explain printed %s", r.State["plain"].Components, out)
	}
}

func TestGustCluster(t *testing.T) {
	cluster := gustcluster.NewDev(t, "gust.worker.cds.enabled: false", "supervisor.queue.size: 64")
	start(t, cluster, []string{"WordCount", "plain", "topology.workers=1"})
	r := examineRunning(t, cluster)
	r.want(t, works, "Nimbus", "gust at ")
	r.want(t, works, "Nimbus on localhost", "the leader")
	r.want(t, works, "supervisor on localhost", "1 of 4 slots in use")
	r.want(t, works, "plain", "ACTIVE")
	r.want(t, works, "ZooKeeper", "1 of 1")
	r.want(t, works, "Java", "Java ")
	r.want(t, works, fmt.Sprint("port ", cluster.NimbusPort), "in use by gust")
	r.want(t, differs, "supervisor.queue.size", "no effect")
	if r.status != 0 {
		t.Errorf("exit status %d", r.status)
	}
	checkFields(t, cluster)
}
