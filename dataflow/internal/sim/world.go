// SPDX-License-Identifier: Apache-2.0

package sim

// This file has the processes, the clock and the choice of the next action.

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// Epoch is the time at which every simulation starts, in seconds since 1970.
const Epoch = 1_700_000_000

// maxActions ends a wait during which the engines keep working, but time hardly passes.
const maxActions = 2_000_000

// Options configure a simulation.
type Options struct {
	Seed uint64
	// Graph is the job. The processes that start from now on run it, so a test changes it for an upgrade.
	Graph  *graph.Graph
	Tuning engine.Tuning
	// Memory is engine.Config.Memory.
	Memory int64
	// Settle, if not nil, is called after each action. Operators that have goroutines need synctest.Wait here to be repeatable.
	Settle func()
}

// World is a simulated cluster.
type World struct {
	Options
	// State is the state server.
	State engine.Memory
	// Intercept, if not nil, is called before and after each call of a store or an operator. Its error replaces the call or its result.
	Intercept func(Call) error
	// Errors has what the engines have reported, what they have ended with, and the breaches of the operators' contract.
	Errors []error

	rng       *rand.Rand
	now       time.Time
	tick      time.Duration // the longest time that an action takes
	processes []*Process
	ends      []*end
	timers    []timer
	started   uint64
	borders   borders
	choices   []choice
}

// Process is one worker process.
type Process struct {
	*engine.Engine
	Name engine.Worker
	// Paused keeps the process from doing or receiving anything.
	Paused bool
	// Exited is called when the engine has ended by itself.
	Exited func(error)

	world          *World
	site           string
	stepper        *engine.Stepper
	weight         int  // how often it is chosen
	dead, isolated bool // an isolated process runs, but has no connections
}

type timer struct {
	at time.Time
	do func()
}

// choice is a process that can act, or else an end of a connection.
type choice struct {
	process *Process
	end     *end
	weight  int
}

// New returns a world without processes.
func New(o Options) *World {
	w := &World{Options: o, rng: rand.New(rand.NewPCG(o.Seed, 0)), now: time.Unix(Epoch, 0)}
	w.tick = 10 * time.Microsecond << w.rng.IntN(6)
	return w
}

// Now returns the simulated time.
func (w *World) Now() time.Time { return w.now }

// After calls do when a simulated duration has passed.
func (w *World) After(d time.Duration, do func()) {
	w.timers = append(w.timers, timer{w.now.Add(d), do})
}

// Start starts a process with a placement, and connects it to all others that have another name.
func (w *World) Start(name engine.Worker, placement engine.Placement) *Process {
	return w.StartPart(w.Graph, name, placement)
}

// StartPart is like Start for a process that runs the part of one site. Its name must not occur in another site.
func (w *World) StartPart(part *graph.Graph, name engine.Worker, placement engine.Placement) *Process {
	w.started++
	p := &Process{Name: name, world: w, site: part.Site, weight: w.weight()}
	g := p.watch(crossing.Connect(part, (*gateway)(p)))
	p.Engine = engine.New(engine.Config{
		Graph: g, Name: g.Name, Self: name, Incarnation: w.started, Network: (*network)(p), Memory: w.Memory, Retry: true,
		Stores: stores{p, w.State.Stores(g)}, Report: func(_, _ int, err error) { p.report(err) },
	})
	p.stepper = engine.NewStepper(p.Engine, w.Now, w.Tuning)
	p.Place(placement)
	for _, other := range w.processes {
		w.connect(p, other)
	}
	w.processes = append(w.processes, p)
	return p
}

// weight makes some processes and connections much slower than others.
func (w *World) weight() int { return 1 << (2 * w.rng.IntN(3)) }

func (p *Process) report(err error) {
	if err != nil && !p.dead {
		p.world.Errors = append(p.world.Errors, fmt.Errorf("worker %s: %w", p.Name, err))
	}
}

// Place gives the process a placement.
func (p *Process) Place(placement engine.Placement) { p.report(p.SetPlacement(placement)) }

// Kill ends the process at once. Calls that have not taken effect never do. Its operators are closed, which ends their goroutines.
func (p *Process) Kill() {
	if p.dead {
		return
	}
	p.dead = true
	p.Isolate()
	p.world.processes = slices.DeleteFunc(p.world.processes, func(other *Process) bool { return other == p })
	for p.stepper.Cancel(); p.stepper.Pending() > 0; {
		p.stepper.Do(0)
	}
}

// Close kills all processes.
func (w *World) Close() {
	for len(w.processes) > 0 {
		w.processes[0].Kill()
	}
}

// Until runs the world until a condition holds. It fails if that takes longer than a simulated limit.
func (w *World) Until(limit time.Duration, done func() bool) error {
	end := w.now.Add(limit)
	for actions := 0; !done(); actions++ {
		if !w.now.Before(end) || actions > maxActions {
			return fmt.Errorf("the condition does not hold after %d actions and %v:%s", actions, limit-end.Sub(w.now), w.describe())
		}
		w.step(end)
	}
	return nil
}

// Wait runs the world for a simulated duration.
func (w *World) Wait(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); {
		w.step(end)
	}
}

func (w *World) describe() string {
	var b strings.Builder
	for _, p := range w.processes {
		s := p.Stats()
		fmt.Fprintf(&b, "\nworker %s is %s in attempt %d: %s", p.Name, s.Phase, s.Attempt, s.Reason)
	}
	if err := errors.Join(w.Errors[max(0, len(w.Errors)-3):]...); err != nil {
		fmt.Fprintf(&b, "\nlast errors: %v", err)
	}
	return b.String()
}

// step does one action. If there is none, it advances the clock to the next timer, but not beyond limit.
func (w *World) step(limit time.Time) {
	if w.Settle != nil {
		defer w.Settle()
	}
	for i, t := range w.timers {
		if !t.at.After(w.now) {
			w.timers = slices.Delete(w.timers, i, i+1)
			t.do()
			return
		}
		limit = earlier(limit, t.at)
	}
	total := 0
	w.choices = w.choices[:0]
	for _, p := range w.processes {
		if p.Paused {
			continue
		}
		if at := p.stepper.Alarm(); p.stepper.Pending() > 0 || p.stepper.Ended() || !at.IsZero() && !at.After(w.now) {
			w.choices, total = append(w.choices, choice{process: p, weight: 2 * p.weight}), total+2*p.weight
		} else if !at.IsZero() {
			limit = earlier(limit, at)
		}
	}
	for _, e := range w.ends {
		if e.ready() {
			w.choices, total = append(w.choices, choice{end: e, weight: e.weight}), total+e.weight
		}
	}
	if total == 0 {
		w.now = limit
		return
	}
	w.now = w.now.Add(w.duration(w.tick))
	n := w.rng.IntN(total)
	for _, c := range w.choices {
		if n -= c.weight; n < 0 && c.end != nil {
			c.end.act()
			return
		} else if n < 0 {
			c.process.act()
			return
		}
	}
}

func (p *Process) act() {
	w, s := p.world, p.stepper
	switch at, n := s.Alarm(), s.Pending(); {
	case s.Ended():
		if !errors.Is(s.Err(), stateapi.ErrFenced) {
			p.report(s.Err())
		}
		if p.Kill(); p.Exited != nil {
			p.Exited(s.Err())
		}
	case !at.IsZero() && !at.After(w.now):
		s.Tick()
	case w.rng.IntN(2) == 0:
		s.Do(n - 1) // Preferring the newest action leaves some waiting for long.
	default:
		s.Do(w.rng.IntN(n))
	}
}

func (w *World) duration(limit time.Duration) time.Duration {
	return time.Duration(w.rng.Int64N(int64(limit)))
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
