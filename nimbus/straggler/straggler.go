// SPDX-License-Identifier: Apache-2.0

// This file compares executors with their siblings.

package straggler

import (
	"cmp"
	"slices"
)

const (
	// window is how many seconds of work are looked at, or the time between two readings if that is longer.
	window = 60
	// warmUp is how many seconds of a worker's life do not count.
	warmUp = 60
	// looks is how many readings in a row make a straggler, and as many cure it.
	looks = 3
	// held is the part of its time that an executor must be busy to hold others up. The rest goes into taking tuples and sending them.
	held = 0.6
	// slow is how many times as long as a sibling's a tuple must take, and well is below what it must be for the executor to be cured.
	slow, well = 2.0, 1.5
	// more is how many times as many tuples as a sibling gets are more than its share.
	more = 1.5
	// least is how many tuples say anything: Storm measures one in twenty.
	least = 100
	// idle is the part of its time that an executor must be busy to tell how fast its supervisor is.
	idle = 0.02
)

// Cause says why an executor straggles.
type Cause string

// The causes.
const (
	// SlowMachine is the only one that a move helps against.
	SlowMachine Cause = "slow machine"
	HeavyTuples Cause = "heavy tuples"
	MoreTuples  Cause = "more tuples"
)

// Executor names an executor.
type Executor struct {
	Topology, Component string
	First, Last         int32 // tasks
}

// Reading is what an executor reported for its whole lifetime.
type Reading struct {
	Executor
	// Supervisor and Port are where it runs.
	Supervisor string
	Port       int64
	// Uptime is the worker's, in seconds. A reading with that of the one before is the same one.
	Uptime int32
	// Executed is how many tuples it executed, Millis how long that took.
	Executed, Millis float64
}

// Straggler is an executor that holds its component up.
type Straggler struct {
	Executor
	Supervisor string
	Port       int64
	Cause      Cause
	// Slower is how many times as long as a sibling's a tuple takes, More how many times as many tuples it gets.
	Slower, More float64
	// Busy is the part of its time that it executes.
	Busy float64
}

// work is what an executor did within a window.
type work struct {
	rate   float64 // tuples a second and task
	millis float64 // for a tuple
	busy   float64 // part of the time
	// measure says whether there was enough of it to tell how long a tuple takes.
	measure bool
}

// history is what is known of one executor.
type history struct {
	readings []Reading // on its present worker, the oldest first
	work     work
	fresh    bool // whether the last call of Look had a new reading
	ill, fit int  // readings in a row
	found    *Straggler
	// before is the supervisor on which it was slow when it left it.
	before string
}

// Watch remembers readings from one call of Look to the next. The zero value is ready; it is for one goroutine.
type Watch struct {
	known map[Executor]*history
}

// Look takes the newest readings of all executors that have a slot; one that reported nothing yet has no uptime. Those that are missing are
// forgotten. It answers all stragglers, by topology and task.
func (w *Watch) Look(readings []Reading) []Straggler {
	known := make(map[Executor]*history, len(readings))
	components := map[component][]*history{}
	supervisors := map[string][]*history{}
	for _, r := range readings {
		h := w.known[r.Executor]
		if h == nil {
			h = &history{}
		}
		h.take(r)
		known[r.Executor] = h
		c := component{r.Topology, r.Component}
		components[c] = append(components[c], h)
		supervisors[r.Supervisor] = append(supervisors[r.Supervisor], h)
	}
	w.known = known
	s := &siblings{components: components, medians: map[part]work{}}
	var all []Straggler
	for _, h := range known {
		if h.fresh {
			h.judge(s, supervisors[h.last().Supervisor])
		}
		if h.found != nil {
			all = append(all, *h.found)
		}
	}
	slices.SortFunc(all, func(a, b Straggler) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), cmp.Compare(a.First, b.First))
	})
	return all
}

func (h *history) last() *Reading { return &h.readings[len(h.readings)-1] }

// take adds a reading and computes the work of the window.
func (h *history) take(r Reading) {
	h.fresh = false
	if len(h.readings) > 0 {
		last := h.last()
		switch moved := last.Supervisor != r.Supervisor || last.Port != r.Port; {
		case moved || r.Uptime < last.Uptime || r.Executed < last.Executed: // another worker
			if moved && h.found != nil && h.found.Cause == SlowMachine {
				h.before = last.Supervisor
			}
			*h = history{before: h.before}
		case r.Uptime == last.Uptime:
			return
		}
	}
	if len(h.readings) > 0 && h.readings[0].Uptime < warmUp {
		h.readings = h.readings[:0]
	}
	h.readings = append(h.readings, r)
	for len(h.readings) > 2 && r.Uptime-h.readings[1].Uptime >= window {
		h.readings = h.readings[1:]
	}
	first := h.readings[0]
	seconds := float64(r.Uptime - first.Uptime)
	executed, millis := r.Executed-first.Executed, r.Millis-first.Millis
	if seconds <= 0 {
		return
	}
	h.fresh = true
	h.work = work{
		rate: executed / seconds / float64(max(1, r.Last-r.First+1)), millis: millis / max(1, executed), busy: millis / 1000 / seconds,
		measure: executed >= least,
	}
}

// judge decides whether an executor straggles.
func (h *history) judge(s *siblings, neighbours []*history) {
	now, ill := h.compare(s, neighbours)
	switch {
	case ill:
		h.ill, h.fit = h.ill+1, 0
	case now.Busy < held || now.Slower < well:
		h.ill, h.fit = 0, h.fit+1
	default:
		h.ill, h.fit = 0, 0
	}
	switch {
	case h.ill >= looks:
		h.found = &now
	case h.fit >= looks:
		h.found = nil
	}
}

// compare says how an executor does beside its siblings, and whether that is ill.
func (h *history) compare(s *siblings, neighbours []*history) (now Straggler, ill bool) {
	r := h.last()
	now = Straggler{Executor: r.Executor, Supervisor: r.Supervisor, Port: r.Port, Busy: h.work.busy}
	all, elsewhere := s.usual(h, false), s.usual(h, true)
	if !h.work.measure || !all.measure {
		return now, false
	}
	now.More = times(h.work.rate, all.rate)
	now.Slower = times(h.work.millis, all.millis)
	if elsewhere.measure {
		now.Slower = times(h.work.millis, elsewhere.millis)
	}
	switch {
	case h.work.busy < held:
		return now, false
	case now.More >= more:
		now.Cause = MoreTuples // however slow: a slow machine does not get more
	case now.Slower < slow:
		return now, false
	case elsewhere.measure && h.machineIsSlow(s, neighbours):
		now.Cause = SlowMachine
	default:
		now.Cause = HeavyTuples
	}
	return now, true
}

// machineIsSlow asks the other executors on a supervisor, of whatever topology, how they do beside their siblings elsewhere. If none can
// tell, the machine is slow unless the executor was as slow on another one.
func (h *history) machineIsSlow(s *siblings, neighbours []*history) bool {
	var slower []float64
	for _, n := range neighbours {
		if elsewhere := s.usual(n, true); n != h && n.work.measure && n.work.busy >= idle && elsewhere.measure {
			slower = append(slower, times(n.work.millis, elsewhere.millis))
		}
	}
	if len(slower) == 0 {
		return h.before == "" || h.before == h.last().Supervisor
	}
	return median(slower) >= well
}

// times is how many times b goes into a, as far as anybody wants to know.
func times(a, b float64) float64 { return min(a/max(b, 1e-9), 1000) }

// siblings computes what is usual in a component.
type siblings struct {
	components map[component][]*history
	medians    map[part]work
}

type component struct{ topology, name string }

// part is a component without what it has on one supervisor, "" for all of it.
type part struct {
	component
	without string
}

// usual gives the median work of an executor's component, elsewhere that of what runs on other supervisors only. It measures nothing
// where there is no sibling to compare with.
func (s *siblings) usual(h *history, elsewhere bool) work {
	r := h.last()
	p := part{component: component{r.Topology, r.Component}}
	if elsewhere {
		p.without = r.Supervisor
	}
	if known, ok := s.medians[p]; ok {
		return known
	}
	var rates, millis []float64
	for _, sibling := range s.components[p.component] {
		if elsewhere && sibling.last().Supervisor == p.without || len(sibling.readings) < 2 {
			continue
		}
		rates = append(rates, sibling.work.rate)
		if sibling.work.measure {
			millis = append(millis, sibling.work.millis)
		}
	}
	w := work{rate: median(rates), millis: median(millis), measure: len(millis) > 0 && (elsewhere || len(rates) > 1)}
	s.medians[p] = w
	return w
}

// median is the lower one of an even number: of two siblings the faster one is right.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}
