// SPDX-License-Identifier: Apache-2.0

package sim

// This file drives a bounded job through random faults. It plays the parts of Nimbus and the supervisors.

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// Fault is something that happens to a job.
type Fault uint8

// The faults.
const (
	Kill        Fault = iota // a worker is killed and restarted
	PowerLoss                // all workers are
	Replace                  // a worker is cut off and replaced, but keeps running for a while
	Cut                      // a connection breaks
	LoseFrame                // a frame is lost silently
	Pause                    // a worker stands still for a while
	FailCall                 // a call of a store or an operator fails, before or after its effect
	Reassign                 // the placement changes, at any moment and in any order
	Terminate                // a worker is stopped gracefully and restarted, at any moment
	Deactivate               // a worker's sources pause for a while
	Move                     // the placement changes while the job is running, and one worker stays
	Restart                  // a worker is stopped gracefully and restarted while the job is running
	Partition                // a site cannot reach another for a while
	LoseGateway              // all connections of a site to others break
)

// AllFaults returns all faults.
func AllFaults() []Fault {
	return []Fault{Kill, PowerLoss, Replace, Cut, LoseFrame, Pause, FailCall, Reassign, Terminate, Deactivate, Move, Restart}
}

// SiteFaults returns all faults, including those between sites.
func SiteFaults() []Fault { return append(AllFaults(), Partition, Partition, LoseGateway) }

// ErrInjected is the error of FailCall.
var ErrInjected = errors.New("injected error")

// Scenario describes a run.
type Scenario struct {
	Options
	// Workers is the number of slots of each site. Each placement uses some of them.
	Workers int
	// Count faults are drawn from Faults for each site, and happen during the first Period of simulated time.
	Faults []Fault
	Count  int
	Period time.Duration
}

// Result counts what has happened in a run.
type Result struct {
	// Faults counts the faults that have taken place, and Rollbacks the times that a worker has discarded work.
	Faults, Rollbacks int64
	// Elapsed is the simulated time.
	Elapsed time.Duration
}

// cluster runs the job, or the part of one site.
type cluster struct {
	*World
	part      *graph.Graph
	names     []engine.Worker
	slots     []*Process // the latest process of each slot
	history   []*Process
	placement engine.Placement
	pending   int // faults that are still to come, and steps of those that have begun
	changing  int // the steps alone
	failIn    int // calls until one fails
	lost      bool
	faults    int64
}

// Run runs a job until all its sources have ended and the sinks have committed. It fails if that does not happen, or if the engine reports
// an error that no fault explains. That includes a checkpoint's timeout, so the graph's Timeout should be much longer than Period.
func Run(s Scenario) (result Result, _ error) {
	w := New(s.Options)
	defer w.Close()
	var clusters []*cluster
	for _, part := range s.Graph.Running() {
		clusters = append(clusters, newCluster(w, part, s))
	}
	w.Intercept = func(call Call) error {
		c := clusters[slices.IndexFunc(clusters, func(c *cluster) bool { return c.part.Site == call.Process.site })]
		if c.failIn--; c.failIn == 0 {
			return ErrInjected
		}
		return nil
	}
	some := func(holds func(*cluster) bool) bool { return slices.ContainsFunc(clusters, holds) }
	var checkAt time.Time
	var unexplained error
	err := w.Until(s.Period+time.Hour, func() bool {
		unexplained = w.unexplained(some(func(c *cluster) bool { return c.lost }))
		if unexplained != nil || w.now.Before(checkAt) || some(func(c *cluster) bool { return c.pending > 0 }) {
			return unexplained != nil
		}
		checkAt = w.now.Add(5 * time.Millisecond)
		return !some(func(c *cluster) bool { return !c.all("ended") })
	})
	for _, c := range clusters {
		result.Faults += c.faults
		for _, p := range c.history {
			result.Rollbacks += p.Stats().Rollbacks
		}
	}
	result.Elapsed = w.now.Sub(time.Unix(Epoch, 0))
	return result, errors.Join(err, unexplained)
}

// newCluster starts the workers of a part, and plans its faults.
func newCluster(w *World, part *graph.Graph, s Scenario) *cluster {
	c := &cluster{World: w, part: part, slots: make([]*Process, s.Workers)}
	for i := range s.Workers {
		c.names = append(c.names, engine.Worker(fmt.Sprintf("%sw%d", part.Site, i)))
	}
	c.placement = c.shuffle(c.rng.IntN(s.Workers))
	for slot := range c.slots {
		c.start(slot)
	}
	for range s.Count {
		fault := s.Faults[c.rng.IntN(len(s.Faults))]
		c.pending++
		c.After(c.duration(s.Period), func() { c.try(fault, 50) })
	}
	return c
}

// unexplained removes the errors that faults explain, and returns the others. lost says that a frame has been lost.
func (w *World) unexplained(lost bool) error {
	w.Errors = slices.DeleteFunc(w.Errors, func(err error) bool {
		return errors.Is(err, ErrInjected) || errors.Is(err, stateapi.ErrFenced) || lost && errors.Is(err, engine.ErrGap)
	})
	return errors.Join(w.Errors...)
}

// all reports whether all workers of the placement have their tasks, and are in a phase with nothing to wait for.
func (c *cluster) all(phase string) bool {
	var attempt int64
	for slot, p := range c.slots {
		if !c.uses(slot) {
			continue
		}
		s := p.Stats()
		if p.dead || s.Phase != phase || s.Reason != "" || attempt != 0 && s.Attempt != attempt || len(s.Tasks) == 0 ||
			slices.ContainsFunc(s.Tasks, func(t engine.TaskStats) bool { return c.placement[t.Stage][t.Index] != p.Name }) {
			return false
		}
		attempt = s.Attempt
	}
	return true
}

func (c *cluster) uses(slot int) bool {
	return slices.ContainsFunc(c.placement, func(workers []engine.Worker) bool { return slices.Contains(workers, c.names[slot]) })
}

// shuffle returns a random placement that uses a given slot.
func (c *cluster) shuffle(slot int) engine.Placement {
	names := []engine.Worker{c.names[slot]}
	for _, name := range c.names {
		if c.rng.IntN(4) > 0 {
			names = append(names, name)
		}
	}
	p := engine.Alone(c.part, names[0])
	stage := c.rng.IntN(len(p))
	for i, workers := range p {
		for task := range workers {
			if i != stage || task > 0 {
				workers[task] = names[c.rng.IntN(len(names))]
			}
		}
	}
	return p
}

// soon does a step of a fault a little later.
func (c *cluster) soon(limit time.Duration, do func()) {
	c.pending++
	c.changing++
	c.After(c.duration(limit), func() {
		c.pending--
		c.changing--
		do()
	})
}

func (c *cluster) start(slot int) {
	p := c.StartPart(c.part, c.names[slot], c.placement)
	c.slots[slot], c.history = p, append(c.history, p)
	p.Exited = func(error) { c.succeed(slot, p) }
}

// succeed starts the successor of a process, unless it has one.
func (c *cluster) succeed(slot int, p *Process) {
	c.soon(10*time.Millisecond, func() {
		if c.slots[slot] == p {
			c.start(slot)
		}
	})
}

// try lets a fault happen. If the moment does not suit it, it tries again a number of times.
func (c *cluster) try(fault Fault, tries int) {
	switch {
	case c.inflict(fault, c.rng.IntN(len(c.slots))):
		c.faults++
	case tries > 0:
		c.After(c.duration(2*time.Millisecond), func() { c.try(fault, tries-1) })
		return
	}
	c.pending--
}

func (c *cluster) inflict(fault Fault, slot int) bool {
	p, other := c.slots[slot], c.names[c.rng.IntN(len(c.names))]
	if p.isolated || !c.uses(slot) || (fault == Move || fault == Restart) && (c.changing > 0 || !c.all("running")) {
		return false
	}
	switch fault {
	case Kill:
		p.Kill()
		c.succeed(slot, p)
	case PowerLoss:
		for _, p := range c.history {
			p.Kill()
		}
		for slot, p := range c.slots {
			c.succeed(slot, p)
		}
	case Replace:
		p.Isolate()
		p.Paused = true
		c.succeed(slot, p)
		c.soon(50*time.Millisecond, func() { p.Paused = false })
		c.soon(200*time.Millisecond, p.Kill)
	case Cut:
		p.Cut(other)
		return other != p.Name
	case LoseFrame:
		c.lost = true
		return p.Lose(other)
	case Pause:
		p.Paused = true
		c.soon(30*time.Millisecond, func() { p.Paused = false })
	case FailCall:
		c.failIn = 1 + c.rng.IntN(100)
	case Reassign, Move:
		c.placement = c.shuffle(slot)
		for _, p := range c.slots {
			c.soon(10*time.Millisecond, func() { p.Place(c.placement) })
		}
	case Terminate, Restart:
		p.Stop()
	case Deactivate:
		p.SetActive(false)
		c.soon(30*time.Millisecond, func() { p.SetActive(true) })
	case Partition:
		parts := c.Graph.Running()
		c.soon(300*time.Millisecond, c.Partition(c.part.Site, parts[c.rng.IntN(len(parts))].Site))
	case LoseGateway:
		c.LoseGateway(c.part.Site)
	}
	return true
}
