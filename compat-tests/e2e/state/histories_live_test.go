// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the slower cases of a lost cluster state, and mixes today's daemons with those of the first release.

package state

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

func TestStateOutlivesAWipedMasterUnderRunningSupervisors(t *testing.T) {
	w := newWriter(t, nil, "one", "two", "three")
	w.replicated()
	w.replaceMaster("")
	w.moveTo("three")
}

func TestStateOutlivesAWipedMasterAndItsPrimary(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	w.replicated()
	w.lose("one")
	w.replaceMaster("")
	w.start("one")
	w.moveTo("one")
}

func TestStateOutlivesAnOlderBackup(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	w.replicated()
	backup := t.TempDir()
	w.stop(gustcluster.ZooKeeper)
	w.must(os.CopyFS(backup, os.DirFS(w.site.StateDir())))
	w.start(gustcluster.ZooKeeper)
	w.moveTo("two")
	w.whole()
	w.replaceMaster(backup)
	w.moveTo("one")
	if said := w.gust("state", "conflicts"); said != "no conflicts\n" {
		t.Error(said)
	}
}

// The replica of another state tells the supervisor "three" of those that are down.
func TestATaskWaitsForAnAcceptanceBeforeItStartsEmpty(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	other, err := client.Open(w.ctx, client.Config{Socket: filepath.Join(w.memory("three"), "state.sock"), Wait: time.Minute},
		stateapi.Definition{Topology: "alone", Component: "other", Task: 1, Tasks: 1, Shards: 1, Encoder: "bytes"})
	w.must(err)
	w.must(errors.Join(other.Put([]byte("a"), []byte("1")), other.Prepare(1), other.Commit(1)))
	w.whole()
	w.must(other.Close())
	w.stop("three")
	w.open("one")
	w.commit()
	w.stop("one", "two")
	w.replaceMaster("")
	w.start("three")
	w.expectHalt("three")
}

func TestNimbusRemembersTheHoldersOfAStateAfterALossOfZooKeeper(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	w.stop("three")
	w.replicated()
	w.stop("one", "two")
	for _, name := range []string{gustcluster.Nimbus, gustcluster.ZooKeeper} {
		w.site.Daemon(name).Kill()
	}
	w.must(os.RemoveAll(w.site.StateDir()))
	w.start(gustcluster.ZooKeeper, gustcluster.Nimbus, "three")
	w.expectHalt("three")
}

// expectHalt checks that the state opens on a machine only after an acceptance, and is empty then.
func (w *writer) expectHalt(machine string) {
	w.t.Helper()
	if early, err := w.dial(machine, 15*time.Second); err == nil {
		w.must(early.Close())
		w.t.Fatal("the task has started empty without an acceptance")
	}
	opened := make(chan struct{})
	go func() {
		defer close(opened)
		w.open(machine)
	}()
	w.gust("state", "accept", "alone")
	<-opened
	clear(w.truth)
	w.commit()
	w.check()
}

func TestASupervisorReturnsAfterItsStateWasGivenUp(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	w.stop("three")
	w.replicated()
	w.stop("one", "two")
	w.start("three")
	opened := make(chan struct{})
	go func() {
		defer close(opened)
		w.open("three")
	}()
	w.awaitText("lost with ", "state", "ls")
	w.gust("state", "rm", "alone", "--lost")
	<-opened
	given := w.truth
	w.truth = map[string]string{}
	w.commit()
	w.start("one", "two")
	for _, name := range []string{"one", "two"} {
		w.await(name+" to delete its data", func() bool {
			return strings.Contains(w.site.Daemon(name).Output(), "deleted the data of a state that was removed")
		})
	}
	w.moveTo("one")
	for key := range given {
		if _, there, err := w.state.Get(nil, []byte(key)); err != nil || there && w.truth[key] == "" {
			t.Fatalf("key %s of the state that was given up: %t, %v", key, there, err)
		}
	}
}

// Without the cluster state, neither of two histories is the current one.
func TestTheAdviceForAConflictWithoutARecordWorks(t *testing.T) {
	for _, remedy := range []string{"resolve", "rm"} {
		t.Run(remedy, func(t *testing.T) {
			w := newWriter(t, impatient, "one", "two")
			for _, machine := range []string{"one", "two"} {
				w.stop("one", "two")
				w.replaceMaster("")
				w.start(machine)
				clear(w.truth)
				w.open(machine)
				w.commit()
			}
			w.start("one")
			w.replaceMaster("")
			w.awaitText("gust state resolve alone --keep NODE", "top", "--once")
			if remedy == "resolve" {
				node, err := w.site.SupervisorID("two")
				w.must(err)
				w.gust("state", "resolve", "alone", "--keep", node)
			} else {
				cmd := exec.CommandContext(w.ctx, testbed.Gust(t), "state", "resolve", "alone", "--keep", "current")
				cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+w.site.ClientConf())
				if said, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(said), "gust state rm alone --lost") {
					t.Fatalf("%v: %s", err, said)
				}
				w.gust("state", "rm", "alone", "--lost")
				clear(w.truth)
			}
			w.moveTo("two")
			w.awaitText("no conflicts", "state", "conflicts")
		})
	}
}

// restartAs restarts daemons with the binary of 0.1.0, or with today's.
func (w *writer) restartAs(old bool, names ...string) {
	w.t.Helper()
	binary := releasedapi.Binary(w.t, releasedapi.First)
	if w.site.Under == nil {
		w.site.Under = map[string][]string{}
	}
	for _, name := range names {
		if w.site.Under[name] = nil; old {
			w.site.Under[name] = []string{"env", "STORM_HOME=" + testbed.Storm2Home(w.t), "sh", "-c", `shift; exec "$0" "$@"`, binary}
		}
		w.stop(name)
		w.start(name)
	}
}

// TestReplicationAcrossReleases upgrades one daemon at a time and then goes back, and moves the state through its replicas at each stage.
func TestReplicationAcrossReleases(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	w.restartAs(true, gustcluster.Nimbus, "one", "two", "three")
	w.replicated()
	for _, stage := range []struct {
		released bool
		daemons  []string
		moves    []string
	}{
		{false, []string{"two"}, []string{"two", "three"}},
		{false, []string{gustcluster.Nimbus}, []string{"two", "one"}},
		{false, []string{"one", "three"}, []string{"three"}},
		{true, []string{"one"}, []string{"one", "two"}},
		{true, []string{gustcluster.Nimbus, "two", "three"}, []string{"three"}},
	} {
		t.Logf("%+v", stage)
		w.restartAs(stage.released, stage.daemons...)
		for _, machine := range stage.moves {
			w.moveTo(machine)
			w.whole()
		}
		if said := w.gust("state", "conflicts"); said != "no conflicts\n" {
			t.Fatal(said)
		}
	}
}

func TestStateOfTheFirstReleaseOutlivesAWipedMaster(t *testing.T) {
	for name, adopted := range map[string]bool{"without a record": false, "after adopting an identity": true} {
		t.Run(name, func(t *testing.T) {
			w := newWriter(t, impatient, "one", "two", "three")
			w.restartAs(true, gustcluster.Nimbus, "one", "two", "three")
			w.replicated()
			if adopted { // then the replicas are enough
				w.restartAs(false, gustcluster.Nimbus, "one", "two", "three")
				w.moveTo("one")
				w.lose("one")
			}
			w.stop("one", "two", "three")
			clear(w.site.Under)
			w.replaceMaster("")
			w.start("two", "three")
			if !adopted {
				w.awaitText("unlabelled", "state", "conflicts")
				w.start("one")
			}
			w.moveTo("two")
		})
	}
}
