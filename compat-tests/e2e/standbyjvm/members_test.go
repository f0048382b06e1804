// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starts Java workers while a member of ZooKeeper is down.

package standbyjvm

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

// The first worker is a new JVM. The second was a standby JVM already when its supervisor lost another member than for the first.
func TestAJavaWorkerGetsOnlyTheMembersThatServe(t *testing.T) {
	zktest.Need(t)
	gustcluster.Need(t, testbed.JVMBudget)
	ensemble, err := zktest.StartEnsemble(t.Context(), t.TempDir())
	testbed.Must(t, err)
	t.Cleanup(ensemble.Stop)
	site := gustcluster.Prepare(t, gustcluster.Options{
		Dir: t.TempDir(), Ensemble: ensemble, Supervisors: map[string]string{gustcluster.Supervisor: "localhost"}, Slots: 1,
		More: []string{"gust.worker.twin.enabled: true"},
	})
	t.Cleanup(func() { testbed.Must(t, site.Stop()) })
	testbed.Must(t, site.Start(t.Context()))
	r := &rig{Site: site, t: t, out: filepath.Join(site.Dir, "out"), supervisor: gustcluster.Supervisor}
	lose := func(member int) {
		ensemble.Kill(member)
		r.await("a quorum of the others", func() (bool, error) {
			leads := func(offset int) bool { return ensemble.Mode(t.Context(), (member+offset)%zktest.Members) == "leader" }
			follows := func(offset int) bool { return ensemble.Mode(t.Context(), (member+offset)%zktest.Members) == "follower" }
			hasLeader := leads(1) || leads(2)
			hasFollower := follows(1) || follows(2)
			return hasLeader && hasFollower, nil
		})
	}
	servers := ensemble.Servers()

	lose(0)
	_, err = harness.Submit(t.Context(), site.Dir, harness.Submission{
		Main: "org.gust.compat.Bench", Args: []string{"bench", r.out, "topology.workers=1"},
	})
	testbed.Must(t, err)
	worker := r.worker()
	r.expectServers(servers[1], servers[2])

	twin := r.twinOf(worker)
	testbed.Must(t, ensemble.Start(t.Context()))
	lose(1)
	testbed.Must(t, syscall.Kill(worker, syscall.SIGKILL))
	if next := r.workerOtherThan(worker); next != twin {
		t.Fatalf("process %d acks, not the standby JVM %d", next, twin)
	}
	r.expectServers(servers[0], servers[2])
}

// expectServers checks the servers that the newest client of ZooKeeper in the worker's log has got.
func (r *rig) expectServers(want ...string) {
	r.t.Helper()
	logs, err := filepath.Glob(filepath.Join(r.Dir, "logs", "*", "workers-artifacts", "*", "*", "worker.log"))
	testbed.Must(r.t, err)
	if len(logs) != 1 {
		r.t.Fatalf("got the logs %v, want one", logs)
	}
	text, err := os.ReadFile(logs[0])
	testbed.Must(r.t, err)
	got := ""
	for _, match := range regexp.MustCompile(`connectString=([^/ ]+)`).FindAllSubmatch(text, -1) {
		got = string(match[1])
	}
	if got != strings.Join(want, ",") {
		r.t.Errorf("the worker has the servers %q, want %v", got, want)
	}
}
