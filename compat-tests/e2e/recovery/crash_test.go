// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file loses workers and machines. Only the tuples that were lost with them may fail, and none may wait for its timeout.

package recovery

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

// holding makes every worker hold some tuples at any time, so that each crash loses some and leaves others.
func holding(more conf) conf {
	all := conf{"compat.hold.secs": 15, "topology.max.spout.pending": 400}
	maps.Copy(all, more)
	return all
}

func TestACrashFailsOnlyTheLostTuplesOfAPlainJAR(t *testing.T) {
	r := newRig(t)
	r.submitJava("Pipeline", holding(nil))
	r.expectExplained("the lost tuples fail within seconds")
	r.crashTwice()
}

func TestACrashFailsOnlyTheLostTuplesOfAPythonTopology(t *testing.T) {
	r := newRig(t)
	r.submitPython(holding(nil))
	r.expectExplained("the lost tuples fail within seconds")
	r.crashTwice()
}

func TestJavaAndGoWorkersRecoverTogetherWithTLSAndLogins(t *testing.T) {
	tls := pkitest.Lines(pkitest.New(t).Must(t, "worker", time.Hour).Workers())
	r := newRig(t, append(tls, config.StormMessagingNettyAuthentication+": true", config.StormMessagingNettyTlsHostnameVerification+": false")...) // Go workers need it off.
	r.submitJava("Pipeline", holding(conf{"compat.python": true, "topology.workers": 4}))
	r.expectExplained("the lost tuples fail within seconds")
	began := time.Now()
	for _, isVictim := range []func(gustcluster.Worker) bool{r.isGoWorker, func(w gustcluster.Worker) bool { return !r.isGoWorker(w) }} {
		victims := r.victims()
		testbed.Must(t, victims[slices.IndexFunc(victims, isVictim)].Kill())
		r.awaitFlow()
	}
	r.expectOnlyLostTuplesFailed(began)
}

// A stopped machine closes no connection, so its peers write to it until the assignment changes.
func TestTheLossOfASilentMachineWithTwoWorkers(t *testing.T) {
	r := newRig(t)
	r.submitJava("Pipeline", holding(conf{"topology.workers": 5}))
	byMachine := map[string][]gustcluster.Worker{}
	for _, w := range r.victims() {
		byMachine[w.Supervisor] = append(byMachine[w.Supervisor], w)
	}
	began := time.Now()
	for machine, workers := range byMachine {
		if len(workers) < 2 {
			continue
		}
		r.site.Daemon(machine).Signal(syscall.SIGSTOP)
		t.Cleanup(func() { r.site.Daemon(machine).Signal(syscall.SIGCONT) })
		for _, w := range workers {
			testbed.Must(t, syscall.Kill(w.PID, syscall.SIGSTOP))
			t.Cleanup(func() { _ = w.Kill() })
		}
		r.expectOnlyLostTuplesFailed(began)
		return
	}
	t.Fatalf("no machine without the spout has two workers: %v", byMachine)
}

func TestTridentGoesOnAfterEachWorkerHasCrashed(t *testing.T) {
	r := newRig(t)
	r.submitJava("TridentPipeline", conf{"topology.max.spout.pending": 3})
	workers, err := r.site.Workers()
	testbed.Must(t, err)
	for _, w := range workers {
		began := time.Now()
		testbed.Must(t, w.Kill())
		r.awaitFlow()
		t.Logf("the longest pause: %v", longestGap(r.notes("source", "acked"), began))
	}
}

func TestEarlyFailureCanBeTurnedOff(t *testing.T) {
	r := newRig(t)
	r.submitJava("Pipeline", holding(conf{config.GustStateReplayEarly: false}))
	r.expectExplained("No tuple fails early")
	victim := r.victims()[0]
	testbed.Must(t, victim.Kill())
	r.await("a successor to finish a tuple that it has held", func() bool {
		held := slices.DeleteFunc(r.notes("hold", "held"), func(n note) bool { return r.startedBefore(n.pid, victim) })
		return len(without(held, r.notes("hold", "finished"))) < len(held)
	})
	if failed := r.notes("source", "failed"); len(failed) > 0 {
		t.Errorf("%d tuples have failed", len(failed))
	}
}

func TestWorkersWithoutTheFastPathHaveTheFallBack(t *testing.T) {
	r := newRig(t)
	r.submitJava("Pipeline", conf{config.GustWorkerJavaFast: false, "compat.python": true})
	r.expectExplained("the topology has the fall-back")
	victims := r.victims()
	testbed.Must(t, victims[slices.IndexFunc(victims, r.isGoWorker)].Kill())
	r.await("the successor", func() bool { return len(r.victims()) == len(victims) && !slices.Equal(r.victims(), victims) })
	if logs := r.logs(); strings.Contains(logs, "server errors in handling") {
		t.Errorf("a stock worker has got a message that it cannot read:\n%s", logs)
	}
}

// The spout has no limit, so it fills its worker's buffer and stands still until that worker gives up.
func TestTuplesForAWorkerThatStaysAwayAreDroppedAfterAMinute(t *testing.T) {
	r := newRig(t)
	r.submitJava("Pipeline", conf{"compat.tracked": false, "compat.rate": 5000})
	victim := r.victims()[0]
	for machine := range machines() {
		r.site.Daemon(machine).Signal(syscall.SIGSTOP) // No supervisor can start a successor.
		t.Cleanup(func() { r.site.Daemon(machine).Signal(syscall.SIGCONT) })
	}
	testbed.Must(t, victim.Kill())
	killed := time.Now()
	r.await("the other workers to go on", func() bool {
		finished := r.notes("hold", "finished")
		return finished[len(finished)-1].at.After(killed.Add(time.Minute))
	})
	if pause := longestGap(r.notes("source", "emitted"), killed); pause < 10*time.Second {
		t.Errorf("the spout has waited for only %v, so the buffer has no bound", pause)
	}
	for machine := range machines() {
		r.site.Daemon(machine).Signal(syscall.SIGCONT)
	}
	r.await("the problem", func() bool { return strings.Contains(r.problems(), "tuples-dropped") })
}

// The Java sender must learn that the task has room again, and the former worker must pass on its whole queue.
func TestAPythonBoltMovesUnderBackPressure(t *testing.T) {
	r := newRig(t)
	r.submitJava("Pipeline", conf{
		"compat.python": true, "compat.rate": 1000, "topology.max.spout.pending": 1_000_000, "topology.executor.receive.buffer.size": 128,
		"topology.shellbolt.max.pending": 4, "topology.workers": 4, "topology.acker.executors": 1,
	})
	goWorkers := slices.DeleteFunc(r.victims(), func(w gustcluster.Worker) bool { return !r.isGoWorker(w) })
	slow := goWorkers[0]
	other := goWorkers[slices.IndexFunc(goWorkers, func(w gustcluster.Worker) bool { return w.Supervisor != slow.Supervisor })]
	testbed.Must(t, os.WriteFile(filepath.Join(r.out, "slow."+strconv.Itoa(slow.PID)), nil, 0o600))
	r.await("back-pressure to stop the spout", func() bool {
		emitted := r.notes("source", "emitted")
		return time.Since(emitted[len(emitted)-1].at) > 2*time.Second
	})
	began := time.Now()
	r.mustRun("move", name, "pass", "--to", machines()[other.Supervisor])
	r.expectOnlyLostTuplesFailed(began) // The slow child ends with its worker, and so do the tuples in its pipe.
}

// crashTwice kills a worker without the spout, and the other one before the recovery has ended.
func (r *rig) crashTwice() {
	r.t.Helper()
	victims := r.victims()
	began := time.Now()
	testbed.Must(r.t, victims[0].Kill())
	r.awaitFlow()
	r.expectOnlyLostTuplesFailed(began)

	began = time.Now()
	victims = r.victims()
	testbed.Must(r.t, victims[0].Kill())
	testbed.Poll{Limit: patience, Every: 5 * time.Millisecond}.Until(r.t, "the successor's process", func() bool {
		return slices.ContainsFunc(r.victims(), func(w gustcluster.Worker) bool { return !slices.Contains(victims, w) })
	})
	testbed.Must(r.t, victims[1].Kill())
	r.expectOnlyLostTuplesFailed(began)
}

// victims returns the workers that do not run the spout.
func (r *rig) victims() []gustcluster.Worker {
	r.t.Helper()
	workers, err := r.site.Workers()
	testbed.Must(r.t, err)
	if r.spout == 0 {
		r.spout = workerOf(r.notes("source", "emitted")[0].pid, workers)
	}
	return slices.DeleteFunc(workers, func(w gustcluster.Worker) bool { return w.PID == r.spout })
}

// workerOf returns the process of the worker that is a component's process, or its parent. It is 0 for a process that has ended.
func workerOf(pid int, workers []gustcluster.Worker) int {
	status, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "status"))
	for _, w := range workers {
		if w.PID == pid || strings.Contains(string(status), "\nPPid:\t"+strconv.Itoa(w.PID)+"\n") {
			return w.PID
		}
	}
	return 0
}

func (r *rig) isGoWorker(w gustcluster.Worker) bool {
	java, err := r.site.JavaWorkers()
	testbed.Must(r.t, err)
	return !slices.Contains(java, w.PID)
}

// startedBefore reports whether a Java worker has finished a tuple before the victim has finished its last one.
func (r *rig) startedBefore(pid int, victim gustcluster.Worker) bool {
	finished := r.notes("hold", "finished")
	first := slices.IndexFunc(finished, func(n note) bool { return n.pid == pid })
	return first < 0 || slices.ContainsFunc(finished[first:], func(n note) bool { return n.pid == victim.PID })
}

// expectOnlyLostTuplesFailed waits until every tuple from before the loss has been acked, and checks those that have failed on the way.
func (r *rig) expectOnlyLostTuplesFailed(loss time.Time) {
	r.t.Helper()
	r.awaitFlow()
	emitted := r.notes("source", "emitted")
	r.await("each tuple to be acked", func() bool { return len(without(emitted, r.notes("source", "acked"))) == 0 })
	failed := slices.DeleteFunc(r.notes("source", "failed"), func(n note) bool { return n.at.Before(loss) })
	if len(failed) == 0 {
		r.t.Fatal("no tuple has failed, although each worker holds some")
	}
	r.t.Logf("%d tuples have failed, the first after %v; the longest pause: %v",
		len(failed), failed[0].at.Sub(loss), longestGap(r.notes("source", "acked"), loss))
	finished := r.notes("hold", "finished")
	for _, held := range r.notes("hold", "held") {
		// Only a surviving bolt finishes a tuple that it holds.
		end := slices.IndexFunc(finished, func(n note) bool { return n.id == held.id && n.pid == held.pid && n.at.After(held.at) })
		isWhileHeld := func(n note) bool { return n.id == held.id && n.at.After(held.at) && n.at.Before(finished[end].at) }
		if end >= 0 && slices.ContainsFunc(failed, isWhileHeld) {
			r.t.Errorf("the tuple %d has failed while the process %d held it", held.id, held.pid)
		}
	}
	if unfinished := without(r.notes("source", "acked"), r.notes("hold", "finished")); len(unfinished) > 0 {
		r.t.Errorf("%d tuples were acked but never finished", len(unfinished))
	}
}

func (r *rig) expectExplained(want string) {
	r.t.Helper()
	r.await("gust explain to say: "+want, func() bool { return strings.Contains(r.mustRun("explain", name, "--no-fields"), want) })
}

func (r *rig) problems() string { return r.mustRun("topology", name, "--json") }
