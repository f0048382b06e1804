// SPDX-License-Identifier: Apache-2.0

// This file has the site, its clock and its faults.

package rolloutsim

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	name  = "words"
	owner = "ann"
	// tick is the time between two steps of the machines and of the scheduler.
	tick = 200 * time.Millisecond
	// detection is how long Nimbus takes to call a silent machine dead, and session how long that machine stays registered.
	detection = 3 * time.Second
	session   = 6 * time.Second
)

// fault is what strikes at a step.
type fault string

const (
	lost     fault = "a lost machine"   // Its connections break.
	silent   fault = "a silent machine" // It is lost, and its connections stay open.
	rebooted fault = "a reboot"
	doubled  fault = "two lost machines"
	deposed  fault = "a lost machine and a new leader"
)

// plan says when a fault strikes: at the count-th occurrence of a step.
type plan struct {
	step  string
	count int
	fault fault
}

// world is a site with one topology.
type world struct {
	model *model.Model
	jar   string
	// forgets makes the supervisors lose the replicas that they stage, to show that the checks can fail.
	forgets bool
	// inherits makes a new version keep the slots of the old one.
	inherits bool
	// legacy makes the supervisors register as those of gust 0.3.0 do.
	legacy bool

	// mu guards the remaining fields, and the machines. It is taken after the model's lock for changes, and is never held during a wait.
	mu       sync.Mutex
	rng      *rand.Rand
	store    store
	machines map[string]*machine
	names    []string
	nimbus   *nimbus
	codes    map[string]*model.Code

	// warnings has the reasons of the events about too few replicas.
	warnings []string

	plan  plan
	armed bool
	// armAt, if set, is the event before which no step counts.
	armAt  cluster.EventKind
	struck bool
	depose bool // the leader is to be replaced

	acked     int64 // the last commit
	safety    int   // the fewest copies of a shard at the last tick
	abandoned bool  // an operator has given states up

	began   time.Time
	story   []string
	problem string
}

func newWorld(seed uint64, jar string) *world {
	w := &world{
		model: model.New(""), jar: jar, rng: rand.New(rand.NewPCG(seed, 23)), store: newStore(), machines: map[string]*machine{},
		codes: map[string]*model.Code{}, began: time.Now(),
	}
	for i := range 4 + w.rng.IntN(2) {
		id := string(rune('a' + i))
		w.machines[id] = newMachine(id)
		w.names = append(w.names, id)
	}
	w.inherits = w.rng.IntN(2) == 0
	w.model.Load(nil, w.registered(), time.Now())
	return w
}

// locked runs do with mu held.
func (w *world) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// tell adds to the trace. The caller holds mu, as do those of fail, reach and the functions that they call.
func (w *world) tell(format string, args ...any) {
	if w.problem == "" {
		w.story = append(w.story, fmt.Sprintf("%8v ", time.Since(w.began))+fmt.Sprintf(format, args...))
	}
}

func (w *world) fail(format string, args ...any) {
	if w.problem == "" {
		w.problem = fmt.Sprintf(format, args...)
	}
}

// reach notes that a step is taken, perhaps on a machine, and lets the fault strike if that is due.
func (w *world) reach(step string, on *machine) {
	if step == string(w.armAt) {
		w.armAt = ""
	}
	if !w.armed || w.armAt != "" || w.struck || step != w.plan.step {
		return
	}
	w.plan.count--
	if w.plan.count > 0 {
		return
	}
	w.struck = true
	w.depose = w.plan.fault == deposed
	victim := on
	if victim == nil || w.rng.IntN(2) == 0 {
		victim = w.anyHolder()
	}
	w.tell("at %q: %s", step, w.plan.fault)
	w.lose(victim)
	if w.plan.fault == doubled {
		w.lose(w.anyHolder())
	}
}

// anyHolder returns a working machine, and prefers those that have a state.
func (w *world) anyHolder() *machine {
	for try := 0; ; try++ {
		if m := w.machines[w.names[w.rng.IntN(len(w.names))]]; m.up() && (len(m.data) > 0 || try > 3) {
			return m
		}
	}
}

func (w *world) lose(m *machine) {
	w.tell("%s goes down", m.id)
	m.down = time.Now()
	m.failed = true
	m.silent = w.plan.fault == silent
	m.transfers = map[string]bool{}
	if w.plan.fault == rebooted {
		m.returns = m.down.Add(time.Duration(w.rng.IntN(12_000)) * time.Millisecond)
	}
	w.safety = 0
}

func (w *world) registered() map[string]*storm.SupervisorInfo {
	infos := map[string]*storm.SupervisorInfo{}
	for id, m := range w.machines {
		if m.silence() < session {
			infos[id] = &storm.SupervisorInfo{
				Hostname: id, ServerPort: new(int32(6628)), Meta: []int64{6700, 6701}, SchedulerMeta: map[string]string{"gust.version": "test"},
			}
		}
	}
	return infos
}

// run takes the steps of the machines and of the scheduler, and replaces the leader when that is due, until ctx ends.
func (w *world) run(ctx context.Context) {
	defer func() { w.leader().stop() }()
	for clock.Wait(ctx, tick) == nil {
		var depose, changed bool
		w.locked(func() {
			depose = w.depose
			w.depose = false
			changed = w.stepMachines()
		})
		if depose {
			w.leader().stop()
			w.elect(ctx)
		}
		if w.schedule() || changed {
			w.leader().replication.Wake()
		}
	}
}

func (w *world) leader() *nimbus {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nimbus
}

// stepMachines returns true if the registrations have changed, or a report awaits Nimbus.
func (w *world) stepMachines() bool {
	changed := false
	for _, id := range w.names {
		m := w.machines[id]
		if !m.returns.IsZero() && time.Now().After(m.returns) {
			w.tell("%s is back", id)
			m.down = time.Time{}
			m.returns = time.Time{}
			m.returned = time.Now()
		}
		changed = changed || m.silence() < session != (w.model.Supervisors()[id] != nil)
		if m.up() {
			w.stepMachine(m)
		}
	}
	if changed {
		w.model.SetSupervisors(w.registered(), time.Now())
	}
	w.work()
	w.checkDisks()
	return changed || len(w.store.reports) > 0
}

// workable returns the supervisors to which the scheduler gives executors, in random order.
func (w *world) workable() []string {
	nodes := slices.Sorted(maps.Keys(w.model.Supervisors()))
	nodes = slices.DeleteFunc(nodes, func(id string) bool { return w.machines[id].silence() >= detection || w.model.IsDrained(id) })
	w.rng.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// Add implements the event log.
func (w *world) Add(event cluster.Event) {
	w.locked(func() {
		w.tell("event %s: %s", event.Kind, event.Why)
		if event.Kind == cluster.FewReplicas {
			w.warnings = append(w.warnings, event.Why)
		}
		w.reach(string(event.Kind), nil)
	})
}

// These methods implement the failure detector.

func (w *world) SupervisorSilence(node string, _ time.Time) (silence time.Duration, reported bool) {
	w.locked(func() { silence = w.machines[node].silence() })
	return silence, true
}

func (w *world) PeerSilence(node string, now time.Time) time.Duration {
	silence, _ := w.SupervisorSilence(node, now)
	return silence
}

func (w *world) AcceptsWork(node string, now time.Time) bool {
	return w.PeerSilence(node, now) < detection
}

func (w *world) Overdue(node string, _ bool, now time.Time) bool { return !w.AcceptsWork(node, now) }
func (*world) InDoubt(string, time.Time) bool                    { return false }
func (*world) Timeout() time.Duration                            { return detection }
func (*world) PollInterval() time.Duration                       { return 500 * time.Millisecond }

func (w *world) HeardSince(id string, e storm.ExecutorID, _ time.Time) bool {
	t := w.model.ByID(id)
	return t != nil && !t.Held && t.LocalSlots()[e] != nil && w.PeerSilence(t.LocalSlots()[e].Node, time.Now()) == 0
}

func (w *world) DeathsOf(id string, _ model.Slot, now time.Time) model.WorkerDeaths {
	t := w.model.ByID(id)
	if t == nil || t.Held || !t.Code.Conf.Bool(brokenKey, false) {
		return model.WorkerDeaths{}
	}
	return model.WorkerDeaths{Times: slices.Repeat([]time.Time{now}, 10), Why: "it is broken"}
}

func (*world) IsWaking(string, time.Time) bool { return false }
