// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has sites come back without their cluster state or without any data, and submits tasks away from their states.

package federation

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// comeBackEmpty crashes a site, and starts it again with the disks of the named daemons wiped.
func comeBackEmpty(t *testing.T, s *gustcluster.Site, daemons ...string) {
	t.Helper()
	testbed.Must(t, s.Crash())
	for _, daemon := range daemons {
		testbed.Must(t, os.RemoveAll(s.LocalDir(daemon)))
	}
	testbed.Must(t, s.Start(t.Context()), s.StartDaemon(t.Context(), gustcluster.Gateway))
	poll().Check(t, "the gateway's first report", func() (bool, error) {
		_, err := try(t, s, "site ls")
		return err == nil, nil
	})
}

var (
	master     = []string{gustcluster.ZooKeeper, gustcluster.Nimbus}
	everything = []string{gustcluster.ZooKeeper, gustcluster.Nimbus, gustcluster.Gateway, "one"}
)

// notes are the lines that once.py has written, each after a newline.
func (r *rows) notes() string {
	text, _ := os.ReadFile(filepath.Join(r.dir, "once")) // it is absent at first
	return "\n" + string(text)
}

// countsTo lets the spout emit rows up to a total, and waits until the state has counted each once.
func (r *rows) countsTo(total int64) {
	r.Helper()
	r.limit = total
	testbed.Must(r.T, os.Truncate(filepath.Join(r.dir, "limit"), total))
	poll().Check(r.T, fmt.Sprint("a count of ", total), func() (bool, error) {
		return strings.Contains(r.notes(), fmt.Sprintf("\n%d ", total)), nil
	})
}

// beginsWith checks the count that a new topology finds in its state.
func (r *rows) beginsWith(count string) {
	r.Helper()
	poll().Check(r.T, "the first count", func() (bool, error) { return len(strings.Fields(r.notes())) > 0, nil })
	if first := strings.Fields(r.notes())[0]; first != count {
		r.Fatalf("the state begins with a count of %s, not %s", first, count)
	}
}

const replicatedOnce = "complete replicas of the states of 1 of 1 tasks"

func TestASiteThatComesBackEmptyRecovers(t *testing.T) {
	all := start(t, "gust.site.failover.secs: 3600", "eu", "us", "asia")
	eu, us := all[0], all[1]
	configure(t, us, "gust.site.standby: asia")
	r := submitKeeper(t, eu, "testdata/once.py")
	r.countsTo(20)
	for i, wiped := range [][]string{master, everything} {
		t.Log("wiped:", wiped)
		awaitText(t, eu, "site ls", replicatedOnce)
		r.countsTo(int64(100*i + 50))
		comeBackEmpty(t, us, wiped...)
		r.countsTo(int64(100*i + 100))
	}
	if said := command(t, us, "state conflicts"); said != "no conflicts\n" {
		t.Error(said)
	}
}

func TestAHomeThatComesBackEmptyFetchesItsState(t *testing.T) {
	all := start(t, "gust.site.failover.secs: 3600", "us", "asia")
	us := all[0]
	configure(t, us, "gust.site.standby: asia")
	r := submitKeeper(t, us, "testdata/once.py")
	r.countsTo(20)
	awaitText(t, us, "site ls", replicatedOnce)
	r.countsTo(40)
	comeBackEmpty(t, us, everything...)
	awaitText(t, us, "site ls --json", `"for": "us"`)
	r = submitKeeper(t, us, "testdata/once.py")
	r.beginsWith("40")
	r.countsTo(50)
}

func TestASubmitAwayFromItsStateIsRefused(t *testing.T) {
	all := start(t, "", "eu", "us")
	eu, us := all[0], all[1]
	r := submitKeeper(t, eu, "testdata/once.py")
	r.countsTo(20)
	awaitText(t, eu, "site ls --json", `"component": "keep"`)
	testbed.Must(t, eu.KillTopology(t.Context(), "rows"), us.Crash())
	configure(t, eu, "") // what is known of a site that is away outlasts a restart
	file := filepath.Join(r.dir, "rows.yaml")
	text, err := os.ReadFile(file)
	testbed.Must(t, err, os.WriteFile(file, []byte(strings.Replace(string(text), "{keep: us}", "{keep: eu}", 1)), 0o600))
	if said, err := try(t, eu, "submit "+file); err == nil || !strings.Contains(said, "task 0, lies in site us") {
		t.Fatalf("%v: %s", err, said)
	}
	command(t, eu, "submit -c gust.state.take.stale=true "+file)
}

// TestAConflictWithTheStandbyIsResolved starts a second history while the standby, which has the first, is away.
func TestAConflictWithTheStandbyIsResolved(t *testing.T) {
	all := start(t, "gust.site.failover.secs: 3600", "us", "asia")
	us, asia := all[0], all[1]
	configure(t, us, "gust.site.standby: asia")
	r := submitKeeper(t, us, "testdata/once.py")
	r.countsTo(20)
	awaitText(t, us, "site ls", replicatedOnce)
	r.countsTo(40)
	testbed.Must(t, asia.Crash())
	comeBackEmpty(t, us, everything...)
	r = submitKeeper(t, us, "testdata/once.py")
	r.beginsWith("0")
	testbed.Must(t, asia.Start(t.Context()), asia.StartDaemon(t.Context(), gustcluster.Gateway))
	awaitText(t, us, "state conflicts", "site:asia")
	awaitText(t, us, "site ls", "keyed state conflicts with its replica there")
	awaitText(t, us, "topology rows", "gust state resolve rows")
	t.Log(command(t, us, "state resolve rows --keep other"))
	r.countsTo(45)
	if notes := r.notes(); !strings.Contains(notes, "\n45 40") {
		t.Errorf("the 40 rows of the first history were not found again:%s", notes)
	}
}

func TestAStateThatIsLostInItsSiteComesFromTheStandby(t *testing.T) {
	all := start(t, "gust.site.failover.secs: 3600\nnimbus.task.timeout.secs: 10", "us", "asia")
	us := all[0]
	configure(t, us, "gust.site.standby: asia")
	r := submitKeeper(t, us, "testdata/once.py")
	r.countsTo(20)
	awaitText(t, us, "site ls", replicatedOnce)
	r.countsTo(40)
	comeBackEmpty(t, us, "one")
	awaitText(t, us, "state ls", "lost with ")
	command(t, us, "state rm rows --lost")
	r.countsTo(45)
	if notes := r.notes(); !strings.Contains(notes, "\n45 40") {
		t.Errorf("the 40 rows that were counted were not found again:%s", notes)
	}
}

func TestAnOutdatedMirrorIsUsedOnlyOnRequest(t *testing.T) {
	all := startWithoutJava(t, "gust.site.failover.secs: 3600", "us", "asia")
	us := all[0]
	asia := all[1]
	configure(t, us, "gust.site.standby: asia")
	gateways := withTwoGateways(t, asia)
	r := submitKeeper(t, us, "testdata/once.py")
	awaitText(t, us, "site ls", replicatedOnce)
	r.countsTo(20)
	awaitText(t, asia, "site ls", "in sync\n")
	r.countsTo(30)
	gateways.processes[1].Kill()
	r.countsTo(40)

	t.Log("asia loses its active gateway and its cluster state, and us loses everything")
	gateways.processes[0].Kill()
	testbed.Must(t, asia.Crash(), os.RemoveAll(asia.LocalDir(gustcluster.ZooKeeper)), os.RemoveAll(asia.LocalDir(gustcluster.Nimbus)))
	comeBackEmpty(t, us, everything...)
	testbed.Must(t, asia.Start(t.Context()))
	editConf(t, gateways.dir(1), gateways.dir(1), "gust.gateway.hosts: ["+hostOf(1)+"]")
	gateways.start(t, 1)
	awaitText(t, us, "site ls --json", `"for": "us"`)
	r = submitKeeper(t, us, "testdata/once.py")
	poll().Check(t, "the task to wait for the newer replica", func() (bool, error) {
		if notes := strings.Fields(r.notes()); len(notes) > 0 {
			return false, fmt.Errorf("the state begins with a count of %s", notes[0])
		}
		return strings.Contains(us.Daemon("one").Output(), "lies on another gateway"), nil
	})
	command(t, asia, advised(t, asia, "events", "it is not used until", "site forget"))
	r.beginsWith("30")
}

// TestASiteFromABackupDoesNotReplaceItsNewerReplica follows the manual's restore of a whole cluster.
func TestASiteFromABackupDoesNotReplaceItsNewerReplica(t *testing.T) {
	all := startWithoutJava(t, "gust.site.failover.secs: 3600", "us", "asia")
	us := all[0]
	configure(t, us, "gust.site.standby: asia")
	r := submitKeeper(t, us, "testdata/once.py")
	r.countsTo(20)
	awaitText(t, us, "site ls", replicatedOnce)
	backup := t.TempDir()
	testbed.Must(t, us.Crash())
	for _, daemon := range everything {
		testbed.Must(t, exec.CommandContext(t.Context(), "cp", "-a", us.LocalDir(daemon), filepath.Join(backup, daemon)).Run())
	}
	comeBackEmpty(t, us)
	awaitText(t, us, "site ls", replicatedOnce)
	r.countsTo(40)
	if said := command(t, us, "state conflicts"); said != "no conflicts\n" {
		t.Fatal("after a mere restart:", said)
	}

	testbed.Must(t, us.Crash())
	for _, daemon := range everything {
		testbed.Must(t, os.RemoveAll(us.LocalDir(daemon)))
		testbed.Must(t, os.Rename(filepath.Join(backup, daemon), us.LocalDir(daemon)))
	}
	testbed.Must(t, os.Truncate(filepath.Join(r.dir, "limit"), 0), os.Remove(filepath.Join(r.dir, "once")))
	comeBackEmpty(t, us)
	awaitText(t, us, "state conflicts", "site:asia")
	command(t, us, "state resolve rows --keep other")
	poll().Check(t, "the count from before the restore", func() (bool, error) { return strings.Contains(r.notes(), "\n40 "), nil })
	r.countsTo(45)
}
