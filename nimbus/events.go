// SPDX-License-Identifier: Apache-2.0

// The site's log of events: what was decided and why, for people. "gust events" reads it from the cluster state.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/thrift/storm"
)

// events collects what is worth telling. A goroutine of its own writes it, so that no decision waits for it.
type events struct {
	state *cluster.State
	log   *zap.Logger
	wake  chan struct{}
	// written counts the events that are in the cluster state.
	written atomic.Uint64

	mu sync.Mutex
	// noted are events that the writer has not taken yet; guarded by mu.
	noted []cluster.Event
}

func newEvents(state *cluster.State, log *zap.Logger) *events {
	return &events{state: state, log: log, wake: make(chan struct{}, 1)}
}

// note adds something that happens now.
func (e *events) note(event cluster.Event) {
	event.Time = time.Now().UnixMilli()
	e.mu.Lock()
	e.noted = append(e.noted, event)
	e.mu.Unlock()
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

func (e *events) take() []cluster.Event {
	e.mu.Lock()
	defer e.mu.Unlock()
	noted := e.noted
	e.noted = nil
	return noted
}

// run writes what is noted until ctx ends, and then what is left.
func (e *events) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), e.write(ctx, e.take()))
		case <-e.wake:
		}
		waiting := e.take()
		for tries := 0; len(waiting) > 0; tries++ {
			err := e.write(ctx, waiting)
			if err == nil {
				e.written.Add(uint64(len(waiting)))
				break
			}
			if tries == 0 {
				e.log.Warn("events not written, tried again and again", zap.Error(err))
			}
			if err := clock.Wait(ctx, retryPause); err != nil {
				return err
			}
			waiting = append(waiting, e.take()...)
			waiting = waiting[max(0, len(waiting)-cluster.MostEvents):]
		}
		_ = clock.Wait(ctx, writePause) // the end of ctx is seen above
	}
}

// writePause lets a burst of events share a write, which is of the whole log and has submits wait behind it for the disk.
const writePause = 100 * time.Millisecond

// writeTimeout bounds one write of events.
const writeTimeout = 5 * time.Second

// write does not end with ctx: nobody could tell whether a write that was cut off happened.
func (e *events) write(ctx context.Context, waiting []cluster.Event) error {
	if len(waiting) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	return e.state.AddEvents(ctx, waiting)
}

// mostMoves bounds how many moves an event lists.
const mostMoves = 20

// moved tells which executors get other slots than they had, and why; nil if none does. An executor that starts for the first time
// does not move.
func moved(t *topologyState, next *storm.Assignment, j judgement, afresh bool) *cluster.Event {
	if t.assignment == nil {
		return nil
	}
	type way struct{ from, to slotKey }
	count := map[way]int{}
	lost, dead, total := false, false, 0
	for id, from := range slotMap(t.assignment) {
		to := next.ExecutorNodePort[id]
		if to == nil || keyOf(to) == from {
			continue
		}
		count[way{from, keyOf(to)}]++
		total++
		lost = lost || j.lost[from.node]
		dead = dead || j.isDead(t.id, id)
	}
	if total == 0 {
		return nil
	}
	event := &cluster.Event{Kind: cluster.ExecutorsMoved, Topology: t.id, Executors: total}
	switch {
	case afresh:
		event.Why = "the topology was rebalanced"
	case lost:
		event.Why = "their supervisor is lost"
	case dead:
		event.Why = "their worker gave no sign of life"
	default:
		event.Why = "there is room for more workers"
	}
	for w, executors := range count {
		event.Moves = append(event.Moves, cluster.Move{From: place(t.assignment, w.from), To: place(next, w.to), Executors: executors})
	}
	slices.SortFunc(event.Moves, func(a, b cluster.Move) int {
		return cmp.Or(cmp.Compare(a.From.Host, b.From.Host), cmp.Compare(a.From.Port, b.From.Port), cmp.Compare(a.To.Host, b.To.Host), cmp.Compare(a.To.Port, b.To.Port))
	})
	event.Moves = event.Moves[:min(len(event.Moves), mostMoves)]
	return event
}

func place(a *storm.Assignment, slot slotKey) cluster.Place {
	return cluster.Place{Supervisor: slot.node, Host: a.NodeHost[slot.node], Port: slot.port}
}

// noteLost tells of supervisors that are lost and were not at the judgement before.
func (n *Nimbus) noteLost(before, now judgement) {
	for _, node := range slices.Sorted(maps.Keys(now.lost)) {
		if before.lost[node] {
			continue
		}
		host := n.hostOf(node)
		n.watcher.lose(node, host, n.now())
		n.log.Warn("supervisor lost", zap.String("node", node), zap.String("host", host))
		n.events.note(cluster.Event{
			Kind: cluster.SupervisorLost, Supervisor: node, Host: host,
			Why: fmt.Sprintf("neither it nor its workers gave a sign of life for %v", n.cfg.Detection),
		})
	}
}

// hostOf is the name of a supervisor's machine as far as it is known.
func (n *Nimbus) hostOf(node string) string {
	if info := n.model.supervisorsNow()[node]; info != nil {
		return info.Hostname
	}
	for _, t := range n.model.all() {
		if t.assignment != nil && t.assignment.NodeHost[node] != "" {
			return t.assignment.NodeHost[node]
		}
	}
	return ""
}
