// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file moves the tasks of a running job, and runs a spout and a bolt in one.

package placement

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// undisturbed makes a change, and checks that it restarts no worker and replays nothing.
func (j *job) undisturbed(what string, change func()) {
	j.t.Helper()
	before, began := j.pids(), time.Now()
	change()
	j.progress(0)
	j.expectSurvivors(before)
	j.expectNoReplay(0, began, what)
}

// move moves tasks to a host or a slot, and checks that they are there.
func (j *job) move(what, to string, tasks ...task) {
	j.t.Helper()
	var ids []string
	for _, t := range tasks {
		ids = append(ids, t.id)
	}
	j.undisturbed(what, func() {
		if out := j.gust("move", j.name, "--task-ids", strings.Join(ids, ","), "--to", to); strings.Contains(out, "nothing") {
			j.t.Fatalf("%s: %s", what, out)
		}
	})
	for _, t := range j.tasks("") {
		if slices.Contains(ids, t.id) && t.host != to && t.slot != to {
			j.t.Fatalf("%s: task %s is on %s, want %s", what, t.id, t.slot, to)
		}
	}
}

// otherSlot returns the second slot of a task's supervisor.
func (j *job) otherSlot(t task) string {
	ports := j.SlotPorts(t.host)
	if slot := fmt.Sprint(t.host, ":", ports[0]); slot != t.slot {
		return slot
	}
	return fmt.Sprint(t.host, ":", ports[1])
}

func TestMovesAndRebalancesReplayNothing(t *testing.T) {
	j := newJob(t, "sums", 3)
	j.submit(nil)
	j.progress(0)
	first := j.tasks("")[0].host
	others := slices.DeleteFunc([]string{"127.0.0.2", "127.0.0.3", "127.0.0.4"}, func(host string) bool { return host == first })
	long := j.tasks("long")
	j.move("a key group to a new worker", others[0], long[0])
	j.move("a key group to a running worker", others[0], long[1])
	j.move("a source task", others[0], j.tasks("events")[0])
	j.move("tasks within their supervisor", j.otherSlot(long[2]), long[2], long[3], j.tasks("journal")[0])
	j.move("tasks of three workers", others[1], j.tasks("long")...)
	for _, workers := range []int{2, 3, 1, 2} {
		j.undisturbed(fmt.Sprint("a rebalance to ", workers, " workers"), func() { j.rebalance(workers) })
	}

	j.expectRefusal("number of executors of long cannot change", "rebalance", j.name, "-e", "long=3")
	j.expectRefusal("from 1 to 16 workers", "rebalance", j.name, "-n", "17")
	j.expectRefusal("has no helper instances", "copy", j.name, "long")
	j.expectRefusal("cannot slide to another site", "slide", j.name, "long", "--to", "us")
	if events := j.gust("events"); strings.Contains(events, "move recovers") || strings.Contains(events, "move given up") {
		t.Errorf("a migration has failed:\n%s", events)
	}
	j.expectExact(0, reference())
	j.expectNoReplay(0, time.Now(), "the end")
}

func TestSurvivorsOfALostMachineKeepRunning(t *testing.T) {
	for name, scheduler := range map[string]string{"Default": "DefaultScheduler", "ResourceAware": "resource.ResourceAwareScheduler"} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t, "sums", 3, "storm.scheduler: org.apache.storm.scheduler."+scheduler)
			j.submit(nil, "-c", "topology.workers=5")
			j.progress(0)
			j.undisturbed("a rebalance", func() { j.rebalance(6) }) // It also takes a checkpoint, and leaves no slot free.
			j.AwaitReplicas()
			before := j.pids()
			j.Lose(j.tasks("long")[0].host)
			j.progress(0)
			j.expectSurvivors(before)
			j.expectExact(0, reference())
		})
	}
}

func TestFailuresDuringAMove(t *testing.T) {
	j := newJob(t, "sums", 3)
	j.submit(nil, "-c", "topology.workers=2")
	j.progress(0)
	for name, fail := range map[string]func(w gustcluster.Worker){
		"the worker": func(w gustcluster.Worker) { j.Must(w.Kill()) },
		"Nimbus": func(w gustcluster.Worker) {
			j.Daemon(gustcluster.Nimbus).Kill()
			j.Must(w.Kill())
			j.Must(j.StartDaemon(t.Context(), gustcluster.Nimbus))
		},
		"the machine": func(w gustcluster.Worker) {
			j.Lose(w.Supervisor)
			j.progress(0)
			j.Must(j.StartDaemon(t.Context(), w.Supervisor))
		},
	} {
		t.Logf("%s fails during the last checkpoint of a move", name)
		j.AwaitReplicas()
		// Only the move takes checkpoints.
		id, caught, moved := j.tasks("long")[0].id, j.Trap("after-state-prepare"), make(chan error, 1)
		move := func() {
			_, err := j.try(nil, "move", j.name, "--task", id)
			moved <- err
		}
		go move()
		var w gustcluster.Worker
		j.Await("a worker to prepare", func() (ok bool) {
			if w, ok = caught(); !ok && len(moved) > 0 { // A supervisor that has just started cannot take a state yet.
				t.Logf("trying again after: %v", <-moved)
				go move()
			}
			return ok
		})
		fail(w)
		t.Logf("the command has returned: %v", <-moved)
		j.progress(0)
	}
	j.expectExact(0, reference())
}

// components emits each number up to 200 until it is acked. Each acked and each stored number is a file.
const components = `import os, sys, storm
def path(kind, n): return os.path.join(sys.argv[2], '%s%s' % (kind, n))
class Numbers(storm.Spout):
  n = 0
  def nextTuple(self):
    while self.n < 200:
      self.n += 1
      if not os.path.exists(path('acked', self.n)): return storm.emit([self.n], id=str(self.n))
  def ack(self, id):
    if not os.path.exists(path('stored', '-' + id)): open(path('early', id), 'w').close()
    open(path('acked', id), 'w').close()
class Store(storm.BasicBolt):
  def process(self, t):
    if t.values[0] == -100 and not os.path.exists(path('died', '')):
      open(path('died', ''), 'w').close()
      os._exit(1)
    open(path('stored', t.values[0]), 'w').close()
(Numbers() if sys.argv[1] == 'spout' else Store()).run()
`

func TestASpoutAndABoltInPython(t *testing.T) {
	j, resources := newJob(t, "mixed", 1), t.TempDir()
	library := testbed.NeedMultilang(t)
	text, err := os.ReadFile(filepath.Join(library, "storm.py"))
	j.Must(err)
	j.Must(os.WriteFile(filepath.Join(resources, "storm.py"), text, 0o600))
	j.Must(os.WriteFile(filepath.Join(resources, "components.py"), []byte(components), 0o600))
	j.submit(map[string]string{scriptSetting: "components.py"}, "--resources", resources)
	count := func(kind string) int {
		paths, _ := filepath.Glob(filepath.Join(j.dir, kind+"*")) // the pattern is valid
		return len(paths)
	}
	j.Await("all acks", func() bool { return count("acked") == 200 })
	if got := fmt.Sprint(count("stored"), count("died"), count("early")); got != "200 1 0" {
		t.Errorf("the stored numbers, the deaths of the bolt and the early acks are %s", got)
	}
	explained := j.gust("explain", j.name)
	t.Log(explained)
	for _, want := range []string{"numbers source 1 - at least once numbers, negate", "store sink 1 numbers at least once store"} {
		if !strings.Contains(strings.Join(strings.Fields(explained), " "), want) {
			t.Errorf("gust explain does not say %q", want)
		}
	}
}
