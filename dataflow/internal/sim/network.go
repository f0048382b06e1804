// SPDX-License-Identifier: Apache-2.0

package sim

// This file simulates connections. One that breaks delivers some of the frames in flight, and each side notices at a time of its own.

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
)

// end is one side of a connection.
type end struct {
	process    *Process
	other      *end
	inbox      [][]byte
	weight     int
	up, broken bool
	held       bool
}

// find returns the end through which a process is connected to a worker.
func (p *Process) find(name engine.Worker) *end {
	for _, e := range p.world.ends {
		if e.process == p && e.up && e.other.process.Name == name {
			return e
		}
	}
	return nil
}

type network Process

func (n *network) Send(to engine.Worker, frame []byte) {
	if e := (*Process)(n).find(to); e != nil && !e.broken {
		e.other.inbox = append(e.other.inbox, frame)
	}
}

func (w *World) connect(a, b *Process) {
	if a.isolated || b.isolated || a.Name == b.Name || a.site != b.site {
		return
	}
	x, y := &end{process: a, weight: w.weight()}, &end{process: b, weight: w.weight()}
	x.other, y.other = y, x
	w.ends = append(w.ends, x, y)
}

func (e *end) ready() bool {
	switch {
	case e.process.Paused || e.held:
		return false
	case e.up:
		return e.broken || len(e.inbox) > 0
	}
	return e.broken || e.process.find(e.other.process.Name) == nil
}

func (e *end) act() {
	p, peer := e.process, e.other.process.Name
	switch w := p.world; {
	case !e.up && !e.broken:
		e.up = true
		p.Connected(peer)
	case e.up && len(e.inbox) > 0 && (!e.broken || w.rng.IntN(4) > 0):
		frame := e.inbox[0]
		e.inbox = e.inbox[1:]
		if err := p.Receive(peer, frame); err != nil {
			p.report(err)
			e.cut()
		}
	default:
		w.ends = slices.DeleteFunc(w.ends, func(other *end) bool { return other == e })
		if e.up {
			p.Disconnected(peer)
		}
	}
}

// cut breaks a connection. Another one is made a little later.
func (e *end) cut() {
	if w := e.process.world; !e.broken {
		e.broken, e.other.broken = true, true
		w.After(w.duration(5*time.Millisecond), func() { w.connect(e.process, e.other.process) })
	}
}

// Isolate breaks the connections of a process for good.
func (p *Process) Isolate() {
	p.isolated = true
	for _, e := range p.world.ends {
		if e.process == p {
			e.broken, e.other.broken = true, true
		}
	}
	if p.dead {
		p.world.ends = slices.DeleteFunc(p.world.ends, func(e *end) bool { return e.process == p })
	}
}

// Cut breaks the connection to a worker, if there is one.
func (p *Process) Cut(from engine.Worker) {
	if e := p.find(from); e != nil {
		e.cut()
	}
}

// Hold delays the frames from a worker, or releases them.
func (p *Process) Hold(from engine.Worker, held bool) {
	if e := p.find(from); e != nil {
		e.held = held
	}
}

// InFlight returns the frames from a worker that have not been received yet.
func (p *Process) InFlight(from engine.Worker) [][]byte {
	if e := p.find(from); e != nil {
		return e.inbox
	}
	return nil
}

// Lose drops the next frame from a worker without breaking the connection. It does so only if another frame follows, and reports that.
func (p *Process) Lose(from engine.Worker) bool {
	e := p.find(from)
	if e == nil || len(e.inbox) < 2 {
		return false
	}
	e.inbox = e.inbox[1:]
	return true
}
