// SPDX-License-Identifier: Apache-2.0

package sim

// This file simulates the connections between sites. A process that has been replaced keeps its connections, and may even be called again.

import (
	"errors"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/crossing"
)

// maxLatency is the longest time that a frame takes to another site, and that an inbox waits before it connects again.
const maxLatency = 10 * time.Millisecond

var errBroken = errors.New("the connection is broken")

// borders is what lies between the sites.
type borders struct {
	outboxes []*attachment
	wires    []*wire
	// partitions has a pair of sites for each partition between them.
	partitions [][2]string
}

// attachment is an outbox or an inbox that is open.
type attachment struct {
	process  *Process
	lane     crossing.Lane
	end      crossing.End
	inbox    bool
	detached bool
}

// wire is one side of a connection, and a crossing.Conn.
type wire struct {
	*attachment
	other *wire
	// arriving has the frames that are under way to this side. over says that this side has been told of the end.
	arriving     [][]byte
	broken, over bool
}

// gateway is the crossing.Network of a process.
type gateway Process

func (g *gateway) Serve(lane crossing.Lane, outbox crossing.End) func() {
	a, w := &attachment{process: (*Process)(g), lane: lane, end: outbox}, g.world
	w.borders.outboxes = append(w.borders.outboxes, a)
	return a.detach
}

func (g *gateway) Fetch(lane crossing.Lane, inbox crossing.End) func() {
	a := &attachment{process: (*Process)(g), lane: lane, end: inbox, inbox: true}
	a.later(a.dial)
	return a.detach
}

func (a *attachment) detach() {
	b := &a.process.world.borders
	a.detached, b.outboxes = true, slices.DeleteFunc(b.outboxes, func(other *attachment) bool { return other == a })
	b.breakWires(func(w *wire) bool { return w.attachment == a })
}

// later calls do after some latency, when the process is not paused. It does not if the attachment has been closed.
func (a *attachment) later(do func()) {
	w := a.process.world
	w.After(w.duration(maxLatency), func() {
		switch {
		case a.detached:
		case a.process.Paused:
			a.later(do)
		default:
			do()
		}
	})
}

func (a *attachment) dial() {
	w := a.process.world
	reachable := slices.DeleteFunc(slices.Clone(w.borders.outboxes), func(o *attachment) bool {
		return o.lane != a.lane || slices.Contains(w.borders.partitions, pair(o.process.site, a.process.site))
	})
	if len(reachable) == 0 {
		a.end.Disconnected(nil, errBroken)
		a.later(a.dial)
		return
	}
	here, there := &wire{attachment: a}, &wire{attachment: reachable[w.rng.IntN(len(reachable))]}
	here.other, there.other = there, here
	w.borders.wires = append(w.borders.wires, here, there)
	there.end.Connected(there)
	here.end.Connected(here)
}

func (w *wire) Send(frame []byte) {
	if to := w.other; !w.broken {
		to.arriving = append(to.arriving, frame)
		to.later(to.deliver)
	}
}

// deliver passes on the oldest frame, so the latencies do not change their order.
func (w *wire) deliver() {
	if w.over {
		return
	}
	frame := w.arriving[0]
	if w.arriving = w.arriving[1:]; w.end.Receive(w, frame) != nil {
		w.Close()
		w.finish()
	}
}

// Close breaks the connection. Each side notices at a time of its own, and receives some of the frames that are under way until then.
func (w *wire) Close() {
	if w.broken {
		return
	}
	b := &w.process.world.borders
	b.wires = slices.DeleteFunc(b.wires, func(other *wire) bool { return other == w || other == w.other })
	for _, side := range []*wire{w, w.other} {
		side.broken = true
		side.later(side.finish)
	}
}

func (w *wire) finish() {
	if !w.over {
		w.over = true
		if w.end.Disconnected(w, errBroken); w.inbox {
			w.later(w.dial)
		}
	}
}

func (b *borders) breakWires(affected func(*wire) bool) {
	for _, w := range slices.Clone(b.wires) {
		if affected(w) {
			w.Close()
		}
	}
}

func pair(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// Partition breaks the connections between two sites, and prevents new ones until heal is called.
func (w *World) Partition(a, b string) (heal func()) {
	cut := pair(a, b)
	w.borders.partitions = append(w.borders.partitions, cut)
	w.borders.breakWires(func(x *wire) bool { return pair(x.process.site, x.other.process.site) == cut })
	return func() {
		i := slices.Index(w.borders.partitions, cut)
		w.borders.partitions = slices.Delete(w.borders.partitions, i, i+1)
	}
}

// LoseGateway breaks all connections between a site and the others.
func (w *World) LoseGateway(site string) {
	w.borders.breakWires(func(x *wire) bool { return x.process.site == site })
}
