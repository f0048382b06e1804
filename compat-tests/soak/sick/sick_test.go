// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file starts the machines, and plays the faults one after another.

package sick

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// clone is the machine on which copies of the others start.
	clone = "clone"
	// namedWithin is the time in which "gust top" has to name the machine of a fault.
	namedWithin = 30 * time.Second
	// patience limits every other wait.
	patience = 2 * time.Minute
)

type flags struct {
	length       *time.Duration
	seed         *uint64
	faults, logs *string
}

var given = flags{ // flags must be known before the tests run
	length: flag.Duration("soak.for", 10*time.Minute, "how long faults go on"),
	seed:   flag.Uint64("soak.seed", 0, "order of faults; 0 picks one and says which"),
	faults: flag.String("soak.faults", "", "names of the faults, separated by commas; the default is all"),
	logs:   flag.String("soak.logs", "", "directory to which the logs are copied at the end"),
}

func hosts() []string { return []string{"one", "two", "three", "four", "five"} }

// ward is the site under test. Its methods fail the test on any error.
type ward struct {
	*gustcluster.Site

	t            *testing.T
	random       *rand.Rand
	network      *netns.Network
	disks        map[string]*testbed.PowerDisk
	memory       string // has a directory with the shared memory of each machine
	ids          map[string]replica.Peer
	session      *cluster.State
	metricsPorts map[string]int  // by kind of daemon
	levels       map[string]size // by kind of daemon
	onPoll       func()
}

func TestSickMachines(t *testing.T) {
	seed := *given.seed
	if seed == 0 {
		seed = rand.Uint64()
	}
	t.Logf("-soak.seed=%d", seed)
	w := newWard(t, seed)
	names := slices.Sorted(maps.Keys(w.faults()))
	if *given.faults != "" {
		names = strings.Split(*given.faults, ",")
	}
	w.submit()
	w.awaitWork()
	w.awaitHealth()
	w.raiseLevels()
	var deck []string
	for began := time.Now(); time.Since(began) < *given.length; deck = deck[1:] {
		if len(deck) == 0 {
			deck = slices.Clone(names)
			w.random.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
		}
		warmingUp := time.Since(began) < *given.length/4
		w.play(deck[0])
		if warmingUp {
			w.raiseLevels()
		}
	}
	w.awaitWork()
	w.checkSizes()
	w.checkFlow()
	w.checkIDs(jarJob)
	w.checkIDs(goJob)
}

func newWard(t *testing.T, seed uint64) *ward {
	t.Helper()
	w := &ward{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), network: netns.New(t, append(hosts(), clone)...), disks: map[string]*testbed.PowerDisk{},
		memory: t.TempDir(), ids: map[string]replica.Peer{}, metricsPorts: map[string]int{}, levels: map[string]size{},
	}
	testbed.SmallDisk(t, w.memory, "2g")
	o := gustcluster.Options{
		Dir: t.TempDir(), Slots: 3, Center: w.network.Center, Supervisors: w.network.Hosts, Under: w.network.Under(),
		Local: map[string]string{}, MoreOf: map[string][]string{},
		More: []string{`topology.state.provider: "io.github.guststream.state.KeyValueStateProvider"`, "gust.worker.cds.enabled: false", gustcluster.ReplacesEarly},
	}
	kinds := []string{gustcluster.ZooKeeper, gustcluster.Nimbus, gustcluster.Supervisor}
	ports, err := testbed.Ports(len(kinds))
	w.must(err)
	for i, kind := range kinds {
		w.metricsPorts[kind] = ports[i]
		o.More = append(o.More, fmt.Sprintf("gust.metrics.%s.port: %d", kind, ports[i]))
	}
	for host, address := range o.Supervisors {
		o.MoreOf[host] = []string{fmt.Sprintf("gust.state.dir: %q", filepath.Join(w.memory, host)), "gust.metrics.host: " + address}
	}
	for _, host := range hosts() {
		w.disks[host] = testbed.NewPowerDisk(t)
		o.Local[host] = w.disks[host].Dir
	}
	w.Site = gustcluster.Prepare(t, o)
	t.Cleanup(w.keepLogs)
	for _, daemon := range w.daemons() {
		w.must(w.StartDaemon(t.Context(), daemon))
	}
	for _, host := range hosts() {
		id, err := w.SupervisorID(host)
		w.must(err)
		w.ids[host] = replica.Peer(id)
		t.Logf("%s is %s with the id %s", host, w.network.Hosts[host], id)
	}
	w.session, err = w.State(t.Context())
	w.must(err)
	t.Cleanup(w.session.Close)
	return w
}

// keepLogs copies the logs, or shows the end of Nimbus's if the test has failed and there is no directory for them.
func (w *ward) keepLogs() {
	if *given.logs == "" {
		if w.t.Failed() {
			w.t.Log(testbed.Tail(filepath.Join(w.Dir, "nimbus.out")))
		}
		return
	}
	w.must(os.MkdirAll(*given.logs, 0o700))
	paths, err := filepath.Glob(filepath.Join(w.Dir, "*.out"))
	w.must(err)
	paths = append(paths, filepath.Join(w.Dir, "logs"), filepath.Join(w.Dir, "results"))
	w.must(exec.Command("cp", append([]string{"-r", "-t", *given.logs}, paths...)...).Run())
}

// play lets a fault stand until it has been named and all jobs work in spite of it.
func (w *ward) play(name string) {
	begin := w.faults()[name]
	if begin == nil {
		w.t.Fatalf("there is no fault %q, only %v", name, slices.Sorted(maps.Keys(w.faults())))
	}
	f := begin()
	began := time.Now()
	w.t.Logf("%s %s: %v", began.Format(time.TimeOnly), name, f.machines)
	pauses := w.watchPauses()
	var naming monitor.Problem
	w.await("gust top to name the fault", func() bool {
		problems := w.problems(f)
		i := slices.IndexFunc(problems, func(p monitor.Problem) bool { return w.names(p, f) })
		if i >= 0 {
			naming = problems[i]
		}
		return i >= 0
	})
	named := time.Since(began).Round(time.Second)
	w.t.Logf("  named after %v: %s", named, naming.What)
	if named > namedWithin {
		w.t.Errorf("%s was named only after %v", name, named)
	}
	w.awaitWork()
	w.problems(f)
	w.t.Logf("  all jobs work after %v; their longest pauses: %v", time.Since(began).Round(time.Second), pauses())
	f.end()
	w.awaitHealth()
	w.awaitWork()
}

// names reports whether a problem is about a fault.
func (w *ward) names(p monitor.Problem, f fault) bool {
	unnamed := func(machine string) bool { return !w.mentions(p, machine) }
	return p.Severity != monitor.Notice && slices.Contains(f.kinds, p.Kind) && !slices.ContainsFunc(f.machines, unnamed)
}

func (w *ward) mentions(p monitor.Problem, machine string) bool {
	return strings.Contains(p.What+p.Why, w.network.Hosts[machine])
}

// problems returns what "gust top" lists. It fails the test if that calls a machine sick that has no part in the fault.
func (w *ward) problems(f fault) []monitor.Problem {
	problems := w.top()
	for _, p := range problems {
		accuses := p.Severity != monitor.Notice && slices.Contains(sickKinds(), p.Kind)
		if accuses && !slices.ContainsFunc(f.machines, func(machine string) bool { return w.mentions(p, machine) }) {
			w.t.Errorf("a healthy machine is blamed: %s: %s", p.What, p.Why)
		}
	}
	return problems
}

func (w *ward) gust(args ...string) []byte {
	cmd := exec.CommandContext(w.t.Context(), w.Binary, args...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+w.ClientConf())
	out, err := cmd.Output()
	w.must(err)
	return out
}

func (w *ward) top() []monitor.Problem {
	var overview monitor.Overview
	w.must(json.Unmarshal(w.gust("top", "--json"), &overview))
	return overview.Problems
}

func (w *ward) records() []statestore.Record {
	records, _, err := statestore.New(w.session).Records(w.t.Context())
	w.must(err)
	return records
}

// awaitHealth waits until no fault is listed and each shard has a replica, so that any one machine may fail.
func (w *ward) awaitHealth() {
	kinds := append(sickKinds(), "supervisor-lost", "space-low", "state-full", "state-no-copy", "state-recovering", "worker-dead", "no-slots",
		"supervisor-down", "daemon-duplicate")
	isFault := func(p monitor.Problem) bool { return p.Severity != monitor.Notice && slices.Contains(kinds, p.Kind) }
	isUnsettled := func(r statestore.Record) bool {
		bare := slices.ContainsFunc(r.Config.Copies, func(hosts []replica.Peer) bool { return len(hosts) == 0 })
		return bare || !r.Config.Opened || len(slices.Concat(r.Config.Learners...)) > 0
	}
	w.await("the site to be healthy", func() bool {
		return !slices.ContainsFunc(w.top(), isFault) && !slices.ContainsFunc(w.records(), isUnsettled) && !w.isRelievingAHost()
	})
}

// isRelievingAHost reports whether Nimbus still moves workers off a disk that was full or slow. They would leave the next fault behind.
func (w *ward) isRelievingAHost() bool {
	var drains []machines.Drain
	w.must(json.Unmarshal(w.gust("drain", "--json"), &drains))
	return len(drains) > 0
}

// watchPauses begins to follow the progress of the jobs whenever the test waits. The result returns the longest pause of each.
func (w *ward) watchPauses() (longest func() map[string]time.Duration) {
	counts := map[string]int{}
	changed := map[string]time.Time{}
	pauses := map[string]time.Duration{}
	w.onPoll = func() {
		for _, job := range jobs() {
			if count := w.progress(job); count != counts[job] {
				counts[job] = count
				changed[job] = time.Now()
			}
			pauses[job] = max(pauses[job], time.Since(changed[job]).Round(time.Second))
		}
	}
	return func() map[string]time.Duration { return pauses }
}

func (w *ward) await(what string, holds func() bool) {
	w.t.Helper()
	explain := func() (text string) {
		for _, p := range w.top() {
			text += fmt.Sprintf("%s %s: %s: %s\n", p.Kind, p.Name, p.What, p.Why)
		}
		return text
	}
	testbed.Poll{Limit: patience, Every: time.Second, Explain: explain}.Until(w.t, what, func() bool {
		if w.onPoll != nil {
			w.onPoll()
		}
		return holds()
	})
}

func (w *ward) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}
