// SPDX-License-Identifier: Apache-2.0

// This file wipes the cluster state under a keyed state.

package state

import (
	"encoding/json"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// impatient shortens Nimbus's wait for supervisors that are away.
var impatient = []string{"nimbus.task.timeout.secs: 5", "storm.zookeeper.session.timeout: 6000"}

func newWriter(t *testing.T, more []string, names ...string) *writer {
	t.Helper()
	return &writer{machines: newMachinesWith(t, more, names...), truth: map[string]string{}}
}

func (w *writer) stop(names ...string) {
	for _, name := range names {
		w.site.Daemon(name).Stop()
	}
}

func (w *writer) start(names ...string) {
	w.t.Helper()
	for _, name := range names {
		w.must(w.site.StartDaemon(w.ctx, name))
	}
}

// replaceMaster restarts ZooKeeper and Nimbus on the backup in a directory, or with "" on empty disks.
func (w *writer) replaceMaster(backup string) {
	w.t.Helper()
	for _, name := range []string{gustcluster.Nimbus, gustcluster.ZooKeeper} {
		w.site.Daemon(name).Kill()
		w.must(os.RemoveAll(w.site.LocalDir(name)))
	}
	if backup != "" {
		w.must(os.CopyFS(w.site.StateDir(), os.DirFS(backup)))
	}
	w.start(gustcluster.ZooKeeper, gustcluster.Nimbus)
}

func (w *writer) awaitText(text string, command ...string) {
	w.t.Helper()
	w.await("gust "+strings.Join(command, " ")+" to say "+text, func() bool { return strings.Contains(w.gust(command...), text) })
}

// replicated writes a state on the machine "one", and waits for its replicas.
func (w *writer) replicated() {
	w.t.Helper()
	w.open("one")
	w.commit()
	w.whole()
	w.commit()
}

// moveTo opens the state on another machine, and finds all that was committed.
func (w *writer) moveTo(machine string) {
	w.t.Helper()
	w.open(machine)
	w.check()
	w.commit()
}

func TestStateOutlivesAWipedMaster(t *testing.T) {
	w := newWriter(t, nil, "one", "two", "three")
	w.replicated()
	w.stop("one", "two", "three")
	w.replaceMaster("")
	w.start("two", "three", "one")
	w.moveTo("two")
	w.awaitText("state rebuilt", "events")
}

func TestTwoHistoriesAreKeptUntilOneIsChosen(t *testing.T) {
	w := newWriter(t, impatient, "one", "two", "three")
	w.stop("three")
	w.replicated()
	first := maps.Clone(w.truth)
	w.stop("one", "two")
	w.replaceMaster("")
	w.start("three")
	clear(w.truth)
	w.open("three")
	w.commit()
	w.start("one", "two")
	w.awaitText("gust state conflicts alone", "events")
	w.await("both holders to be listed", func() bool {
		var conflicts []struct{ Holders []struct{ Current bool } }
		w.must(json.Unmarshal([]byte(w.gust("state", "conflicts", "alone", "--json")), &conflicts))
		return len(conflicts) == 1 && len(conflicts[0].Holders) == 3
	})
	t.Log(w.gust("state", "conflicts"))
	w.commit()
	w.check()
	t.Log(w.gust("state", "resolve", "alone", "--keep", "other"))
	w.truth = first
	w.moveTo("three")
	w.awaitText("state resolved", "events")
}
