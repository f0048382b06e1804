// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file freezes machines, as a cloud does during maintenance. A worker is replaced early only if that loses nothing.

package recovery

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// freezeLength exceeds the session timeout of ZooKeeper, and is below Storm's time.
const freezeLength = 25 * time.Second

// freezer is a rig whose machines have networks of their own.
type freezer struct {
	*rig
	network *netns.Network
}

func newFreezer(t *testing.T) freezer {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	network := netns.New(t, "one", "two", "three")
	o := gustcluster.Options{Dir: dir, Slots: 2, JVMs: testbed.JVMBudget}
	network.Place(&o)
	site := gustcluster.Prepare(t, o)
	testbed.Must(t, site.Start(t.Context()))
	return freezer{&rig{t: t, site: site, out: filepath.Join(dir, "results")}, network}
}

func TestAFreezeChangesNoResultOfAPlainWordCount(t *testing.T) {
	f := newFreezer(t)
	f.submitWordCount(conf{"topology.workers": 2})
	f.expectExplained("count: 30 s, because its field counts is not kept")
	f.expectExplained("split: 5 s, because its fields hold no results")
	before := f.workers()
	f.rideOut(before[0].Supervisor)
	f.awaitCounts()
	f.expectWorkers(before)
	f.expectExactCounts()
}

// The spout's position is only in memory, so the worker waits, and the states of its kept fields must wait with it.
func TestKeptFieldsBesidePlainOnesOutlastAFreezeAndARestartOfNimbus(t *testing.T) {
	f := newFreezer(t)
	f.submitWordCount(conf{"topology.workers": 1, config.GustStateFields: "auto"})
	f.expectExplained("sentences: 30 s, because its field pending is not kept")
	before := f.workers()
	f.rideOut(before[0].Supervisor, func() {
		testbed.Must(t, f.site.Kill(gustcluster.Nimbus))
		testbed.Must(t, f.site.StartDaemon(t.Context(), gustcluster.Nimbus))
	})
	f.awaitCounts()
	f.expectWorkers(before)
	f.expectExactCounts()
	acked := len(f.lines("sentences"))
	f.await("further commits", func() bool { return len(f.lines("sentences")) > acked })
}

func TestAPythonWorkerOutlastsAFreezeAndIsReplacedAfterStormsTime(t *testing.T) {
	f := newFreezer(t)
	f.submitPython(conf{"topology.workers": 1})
	f.expectExplained("hold: 30 s, because it uses no keyed state")
	before := f.workers()
	f.rideOut(before[0].Supervisor)
	f.awaitFlow()
	f.expectWorkers(before)
	f.freeze(before[0].Supervisor)
	f.awaitSuccessor(before)
}

func TestAWorkerWithKeptFieldsIsReplacedEarly(t *testing.T) {
	f := newFreezer(t)
	f.submitWordCount(conf{config.GustStateFields: "auto"})
	f.expectExplained("count: 5 s, because its fields are kept")
	before := f.workers()
	spouts := f.lines("sentences")
	victim := slices.IndexFunc(before, func(w gustcluster.Worker) bool {
		return !slices.ContainsFunc(spouts, func(l ledger.Line) bool { return strings.HasPrefix(l.Incarnation, strconv.Itoa(w.PID)+"-") })
	})
	f.freeze(before[victim].Supervisor)
	f.awaitSuccessor(before)
	f.expectNoWait()
	f.awaitCounts()
}

func TestTheKeyChoosesTheShortTime(t *testing.T) {
	f := newFreezer(t)
	f.submitPython(conf{"topology.workers": 1, config.GustTopologyReplaceEarly: true})
	f.expectExplained("each worker is replaced after 5 s, because " + config.GustTopologyReplaceEarly)
	before := f.workers()
	f.freeze(before[0].Supervisor)
	f.awaitSuccessor(before)
	f.expectNoWait()
}

// The topology's own timeout outlasts the test, so only the machine's answer can end the wait.
func TestAMachineThatReturnsWithoutItsWorkerEndsTheWait(t *testing.T) {
	f := newFreezer(t)
	f.submitPython(conf{"topology.workers": 1, config.TopologyWorkerTimeoutSecs: 600})
	before := f.workers()
	machine := before[0].Supervisor
	plug := f.network.Unplug(machine)
	testbed.Must(t, f.site.Kill(machine), before[0].Kill())
	f.await("Nimbus to wait for the worker", f.hasAwaited)
	plug()
	f.awaitSuccessor(before)
}

// submitWordCount submits a word count that outlasts the test.
func (f freezer) submitWordCount(more conf) {
	f.t.Helper()
	more["compat.rows"] = 100_000
	more["compat.pause.ms"] = 20
	testbed.Must(f.t, f.site.JavaSubmit(f.t.Context(), "org.gust.compat.WordCount", f.arguments(more)...))
	f.awaitCounts()
}

func (f freezer) lines(component string) []ledger.Line {
	f.t.Helper()
	book, err := ledger.Read(f.out)
	testbed.Must(f.t, err)
	return book[component]
}

func (f freezer) awaitCounts() {
	f.t.Helper()
	before := len(f.lines("count"))
	f.await("further words to be counted", func() bool { return len(f.lines("count")) >= before+500 })
}

func (f freezer) workers() []gustcluster.Worker {
	f.t.Helper()
	workers, err := f.site.Workers()
	testbed.Must(f.t, err)
	return workers
}

// freeze takes a machine's network, and stops its supervisor and its workers.
func (f freezer) freeze(machine string) (thaw func()) {
	pids := []int{f.site.Daemon(machine).PID()}
	for _, w := range f.workers() {
		if w.Supervisor == machine {
			pids = append(pids, w.PID)
		}
	}
	signal := func(s syscall.Signal) {
		for _, pid := range pids {
			_ = syscall.Kill(pid, s) // The tests look at the workers afterwards.
		}
	}
	signal(syscall.SIGSTOP)
	plug := f.network.Unplug(machine)
	wake := sync.OnceFunc(func() { signal(syscall.SIGCONT) })
	f.t.Cleanup(wake)
	return func() {
		plug()
		wake()
	}
}

// rideOut freezes a machine for freezeLength, and returns when Storm's time has long passed.
func (f freezer) rideOut(machine string, meanwhile ...func()) {
	f.t.Helper()
	began := time.Now()
	thaw := f.freeze(machine)
	f.await("a problem to say that Nimbus waits", func() bool { return strings.Contains(f.problems(), "is silent, and Nimbus waits for it") })
	f.await("an event to say so", f.hasAwaited)
	for _, do := range meanwhile {
		do()
	}
	f.await("the end of the freeze", func() bool { return time.Since(began) >= freezeLength })
	thaw()
	f.await("late reactions to the freeze", func() bool { return time.Since(began) >= 2*freezeLength+5*time.Second })
}

func (f freezer) hasAwaited() bool {
	return strings.Contains(f.mustRun("events"), string(cluster.WorkerAwaited))
}

func (f freezer) expectNoWait() {
	f.t.Helper()
	if f.hasAwaited() {
		f.t.Errorf("Nimbus has waited for a worker:\n%s", f.mustRun("events"))
	}
}

func (f freezer) expectExactCounts() {
	f.t.Helper()
	counts := map[string]int{}
	seen := map[string]bool{}
	for _, line := range f.lines("count") {
		word := line.Cells[0]
		place := strings.Join(line.Cells[2:], " ")
		counts[word]++
		if seen[place] || line.Cells[1] != strconv.Itoa(counts[word]) {
			f.t.Fatalf("the line %v is a replay, or its count is not %d", line.Cells, counts[word])
		}
		seen[place] = true
	}
}

func (f freezer) expectWorkers(want []gustcluster.Worker) {
	f.t.Helper()
	if got := f.workers(); !slices.Equal(got, want) {
		f.t.Errorf("the workers are %v, want %v\n%s\n%s", got, want, f.mustRun("events"), f.logs())
	}
}

func (f freezer) awaitSuccessor(before []gustcluster.Worker) {
	f.t.Helper()
	began := time.Now()
	f.await("a new worker", func() bool {
		return slices.ContainsFunc(f.workers(), func(w gustcluster.Worker) bool { return !slices.Contains(before, w) })
	})
	f.t.Logf("a new worker runs after %v", time.Since(began))
}
