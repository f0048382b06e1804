// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file checks that warm standby JVMs start, replace workers, and are stopped when no longer needed.

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/slot"
)

// standbyned asks for standby JVMs at a pace for tests.
func standbyned(cfg *Config) {
	patient(cfg)
	cfg.Slot.TwinDelay, cfg.Slot.TwinRetry = 10*time.Millisecond, 50*time.Millisecond
}

var standbyConf = map[string]any{config.GustWorkerTwinEnabled: true}

// twins returns the pids of all standby JVMs by worker id. They are the processes with a worker's id but no pid files.
func (s *site) standbys() map[string]int {
	found := map[string]int{}
	entries, err := os.ReadDir("/proc")
	s.ok(err)
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || !lives(pid) {
			continue
		}
		text, _ := os.ReadFile(filepath.Join("/proc", entry.Name(), "cmdline")) // it may have ended
		args := strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
		id := args[len(args)-1]
		if slices.Contains(args, "--standby") && property(args, "storm.local.dir") == s.layout().Local && !fileExists(s.layout().WorkerPids(id)) {
			found[id] = pid
		}
	}
	return found
}

// oneStandby waits for exactly one standby JVM, other than those in not.
func (s *site) oneStandby(not ...int) (id string, pid int) {
	s.t.Helper()
	s.until("one new twin stands by", func() bool {
		standbys := s.standbys()
		for id, pid = range standbys {
		}
		return len(standbys) == 1 && !slices.Contains(not, pid)
	})
	return id, pid
}

// directories lists what is in workers/.
func (s *site) folders() []string {
	entries, err := os.ReadDir(s.layout().Workers())
	s.ok(err)
	names := []string{}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

// slotNotes is what the slot's artifacts say about whose they are.
func (s *site) slotNotes(port int) string {
	dir := s.layout().WorkerArtifacts(topology, port)
	notes, err := os.ReadFile(filepath.Join(dir, "worker.yaml"))
	s.ok(err)
	pid, err := os.ReadFile(filepath.Join(dir, "worker.pid"))
	s.ok(err)
	return string(notes) + string(pid)
}

func (s *site) approved() map[string]int32 {
	approved, err := localstate.New(s.layout().State(), time.Now, s.log).ApprovedWorkers()
	s.ok(err)
	return approved
}

func TestStandbyJVMTakesTheWorkersPlace(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	site := newSite(t, 1, standbyConf)
	sup, _ := site.start(standbyned)
	site.Nimbus.submit(topology, nil)
	port := site.plan.Ports[0]
	site.assign(sup.ID(), topology, port)
	site.push(sup)
	id, pid := site.oneWorker(true)
	notes := site.slotNotes(port)
	for range 3 {
		standbyID, standbyPid := site.oneStandby(pid)
		if diff := cmp.Diff(map[string]int32{id: int32(port)}, site.approved()); diff != "" {
			t.Errorf("approved workers beside a twin (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff(notes, site.slotNotes(port)); diff != "" {
			t.Errorf("notes of the slot beside a twin (-want +got):\n%s", diff)
		}
		for _, path := range []string{site.layout().WorkerHeartbeats(standbyID), site.layout().WorkerUser(standbyID)} {
			if fileExists(path) {
				t.Errorf("twin has a worker's %s", path)
			}
		}
		site.awaitUp(sup, port)
		site.ok(syscall.Kill(pid, syscall.SIGKILL))
		newID, newPid := site.oneWorker(true, pid)
		if newID != standbyID || newPid != standbyPid {
			t.Fatalf("worker %s, pid %d followed, not the twin %s, pid %d", newID, newPid, standbyID, standbyPid)
		}
		if diff := cmp.Diff(map[string]int32{standbyID: int32(port)}, site.approved()); diff != "" {
			t.Errorf("approved workers (-want +got):\n%s", diff)
		}
		notes = site.slotNotes(port)
		if !strings.Contains(notes, standbyID) || !strings.HasSuffix(notes, pidText(standbyPid)) {
			t.Errorf("notes of the slot are not the new worker's: %s", notes)
		}
		site.until("the dead worker's folder is gone", func() bool { return !slices.Contains(site.folders(), id) })
		id, pid = newID, newPid
	}
}

// awaitUp waits until the slot's standby JVM would be used.
func (s *site) awaitUp(sup *Supervisor, port int) {
	s.until("the twin is up", func() bool {
		sup.mu.Lock()
		p := sup.ports[port]
		sup.mu.Unlock()
		up := make(chan bool, 1)
		p.post(func() slot.Event { up <- p.machine.StandbyJVM() != 0; return nil })
		return <-up
	})
}

func TestStandbyJVMGoesWithTheAssignment(t *testing.T) {
	t.Parallel()
	site := newSite(t, 2, nil)
	sup, _ := site.start(standbyned)
	site.Nimbus.submit(topology, standbyConf) // the topology itself may ask for it
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	_, pid := site.oneWorker(true)
	_, standby := site.oneStandby()

	site.assign(sup.ID(), topology, site.plan.Ports[1])
	site.push(sup)
	_, pid = site.oneWorker(true, pid)
	site.until("the twin of the old slot is gone", func() bool { return !lives(standby) })
	_, next := site.oneStandby(standby)

	site.Nimbus.submit(topology, map[string]any{config.GustWorkerTwinEnabled: true, "new": "conf"})
	sup.blobs.Check(t.Context())
	_, pid = site.oneWorker(true, pid)
	site.until("the twin on the old files is gone", func() bool { return !lives(next) })
	_, last := site.oneStandby(next)

	site.Nimbus.set(topology, nil)
	site.push(sup)
	site.until("nothing is left of worker and twin", func() bool {
		return !lives(pid) && !lives(last) && len(site.folders()) == 0
	})
	left, err := filepath.Glob(filepath.Join(site.layout().Artifacts, "*", "*", ".twin-*"))
	site.ok(err)
	if len(left) > 0 {
		t.Errorf("folders of twins are left: %v", left)
	}
}

func TestStandbyJVMEndsWithTheSupervisor(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	site := newSite(t, 1, standbyConf)
	sup, stop := site.start(standbyned)
	site.Nimbus.submit(topology, nil)
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	id, pid := site.oneWorker(true)
	_, standby := site.oneStandby()
	stop()
	if lives(standby) {
		t.Errorf("twin %d outlived a supervisor that was stopped", standby)
	}
	if diff := cmp.Diff([]string{id}, site.folders()); diff != "" {
		t.Errorf("folders of workers (-want +got):\n%s", diff)
	}

	// A supervisor that is killed leaves only the worker running, and the next one cleans up after its standby JVM.
	killed := site.startProcess()
	_, standby = site.oneStandby(standby)
	site.kill(killed)
	site.until("the twin of a killed supervisor has ended", func() bool { return !lives(standby) })
	_, _ = site.start(standbyned)
	if _, same := site.oneWorker(true); same != pid {
		t.Errorf("worker %d was replaced by %d", pid, same)
	}
	_, _ = site.oneStandby(standby)
	site.until("the old twin's folder is gone", func() bool { return len(site.folders()) == 2 })
}

func TestStandbyJVMThatDoesNotAnswerIsReplaced(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, standbyConf)
	sup, _ := site.start(standbyned)
	site.Nimbus.submit(topology, nil)
	port := site.plan.Ports[0]
	site.assign(sup.ID(), topology, port)
	site.push(sup)
	_, pid := site.oneWorker(true)
	_, standby := site.oneStandby()
	site.awaitUp(sup, port)
	site.tell("deaf", true)
	site.ok(syscall.Kill(pid, syscall.SIGKILL))
	_, fresh := site.oneWorker(true, pid)
	if fresh == standby || lives(standby) {
		t.Errorf("worker %d runs, the twin %d that does not answer lives: %t", fresh, standby, lives(standby))
	}
}

func TestStandbyJVMThatCannotStartLeavesTheWorkerAlone(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, standbyConf)
	site.tell("barren", true)
	sup, _ := site.start(standbyned)
	site.Nimbus.submit(topology, nil)
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	id, pid := site.oneWorker(true)
	seen := map[string]bool{}
	site.until("three twins have been tried", func() bool {
		for _, name := range site.folders() {
			seen[name] = true
		}
		return len(seen) > 3
	})
	site.tell("barren", false)
	standbyID, _ := site.oneStandby()
	if _, same := site.oneWorker(true); same != pid {
		t.Errorf("worker %d was replaced by %d", pid, same)
	}
	site.until("only the worker's and the twin's folder are left", func() bool {
		dirs := site.folders()
		return len(dirs) == 2 && slices.Contains(dirs, id) && slices.Contains(dirs, standbyID)
	})
}
