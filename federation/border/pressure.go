// SPDX-License-Identifier: Apache-2.0

// This file tells workers which tasks of other sites take nothing now.

package border

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
)

// pauseEvery is how many ticks have one without back-pressure, in a site with stateful bolts. Its checkpoints go to all bolts, also to those behind
// a full buffer, and without them nothing is acked here: two such sites would wait for each other.
const pauseEvery = 20

// retellEvery is how often a status is repeated. What Retire has said over another connection may reach the worker later than this one's first.
const retellEvery = 2 * time.Second

// pressure knows the ways that are full.
type pressure struct {
	mu      sync.Mutex  // guards all below; no other lock is taken under it
	full    map[way]int // by site and bolt alone, how many
	paused  bool
	changed chan struct{} // closed, and replaced, at each change
}

func (p *pressure) announce() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// set is called when a way has become full, or is so no more.
func (p *pressure) set(w way, full bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if w.Shed = 0; full {
		p.full[w]++
	} else if p.full[w]--; p.full[w] == 0 {
		delete(p.full, w)
	}
	p.announce()
}

func (p *pressure) pause(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paused != on && len(p.full) > 0 {
		p.announce()
	}
	p.paused = on
}

// status is that of the tasks at a site's port, until changed is closed.
func (p *pressure) status(t *tasks, ports map[string]int, site string) (s kryo.Status, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, task := range t.all {
		switch {
		case ports[task.site] != ports[site]:
		case p.full[way{site: task.site, Bolt: task.first}] > 0 && !p.paused:
			s.Blocked = append(s.Blocked, int32(id))
		default:
			s.Free = append(s.Free, int32(id))
		}
	}
	return s, p.changed
}

// tell sends the status at once and after each change. It sends no load, which workers take for the highest: they shuffle locally while they can.
func (b *Border) tell(ctx context.Context, conn net.Conn, site string) {
	defer func() { _ = conn.Close() }() // who is not told must not go on sending
	for id := int64(1); ; id++ {
		status, changed := b.pressure.status(b.tasks, b.cfg.Span.Ports, site)
		if status.ID = id; writeStatus(conn, site, status) != nil {
			return
		}
		select {
		case <-changed:
		case <-time.After(retellEvery):
		case <-ctx.Done():
			return
		}
	}
}

func writeStatus(conn net.Conn, site string, status kryo.Status) error {
	status.Worker = span.NodePrefix + site
	payload, err := kryo.AppendObject(nil, status)
	if err != nil {
		return err
	}
	return write(conn, frame.Append(nil, frame.Status, payload))
}
