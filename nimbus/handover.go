// SPDX-License-Identifier: Apache-2.0

// The course of a planned move: it is announced, the target gets ready while the executors work on, and only then the assignment changes.

package nimbus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// readyWithin bounds the time from the announcement to the switch, arriveWithin how long the states are watched after it.
	readyWithin  = 30 * time.Minute
	arriveWithin = time.Minute
	// handoverLook is the pause between two looks at a move. Nothing stands still meanwhile.
	handoverLook = 50 * time.Millisecond
	// withdrawWithin bounds the removal of an announcement.
	withdrawWithin = 5 * time.Second
)

// announced is the move that is under way.
type announced struct {
	mu   sync.Mutex               // held while the announcement in the cluster state is changed
	move atomic.Pointer[handover] // nil: none
	// stopping says that Run ends. Calls go on for a moment then, but neither states nor events are looked after.
	stopping atomic.Bool
}

// handover is an announced move.
type handover struct {
	plannedMove
	told          cluster.Announcement
	before, after *topologyState                // the topology at the announcement, and as the move leaves it
	states        atomic.Pointer[statesOfAMove] // nil: not looked at yet
}

// statesOfAMove is how far the keyed states of a move have come.
type statesOfAMove struct {
	ready   bool   // all are mirrored on the target
	arrived bool   // the target owns all
	fault   string // why one will not be handed over, "" if all may
}

// heirOf is where a state is announced to go, "" if nowhere; h may be nil.
func (h *handover) heirOf(d *stateapi.Definition) replica.Peer {
	if h == nil || d.Topology != h.before.base.Name || d.Owner != h.before.code.conf.String(config.TopologySubmitterUser, "") {
		return ""
	}
	if to := h.after.nodeOf(d); to != h.before.nodeOf(d) {
		return to
	}
	return ""
}

// see takes note of the words on all states; h may be nil.
func (h *handover) see(words map[stateapi.Name]*knownState) {
	if h == nil {
		return
	}
	s := statesOfAMove{ready: true, arrived: true}
	for _, k := range words {
		to, c := h.heirOf(&k.Def), k.Config
		if to == "" {
			continue
		}
		s.ready, s.arrived = s.ready && c.ReadyFor(to), s.arrived && c.Owner == to
		if c.Heir.Stage == replica.Failed {
			s.fault = fmt.Sprintf("state of task %d of %s: %s", k.Def.Task, k.Def.Component, c.Heir.Why)
		}
	}
	h.states.Store(&s)
}

// handOver carries out a move; the caller has the mover's turn. After an error the assignment has not changed, and an event says why.
func (n *Nimbus) handOver(ctx context.Context, m plannedMove) error {
	t := n.model.byID(m.topology)
	if t == nil || !m.fits(t, usedPorts(n.model.all())) {
		return errChangedMeanwhile
	}
	h := n.newHandover(t, m)
	defer n.withdrawMove(ctx)
	err := n.announceMove(ctx, h)
	if err == nil {
		err = n.awaitTarget(ctx, h)
	}
	if err == nil {
		err = n.switchNow(ctx, h)
	}
	if err != nil {
		n.noteMove(cluster.MoveGivenUp, h.told, err.Error())
		return fmt.Errorf("the move is given up: %w", err)
	}
	n.awaitArrival(ctx, h)
	return nil
}

var errChangedMeanwhile = errors.New("the topology or its slots have changed meanwhile")

func (n *Nimbus) newHandover(t *topologyState, m plannedMove) *handover {
	slots := slotMap(t.assignment)
	free := len(group(slots)[m.to]) == 0
	for _, id := range m.executors {
		slots[id] = m.to
	}
	after := *t
	after.assignment = n.changeTo(t, slots, false, n.now()).next
	h := &handover{plannedMove: m, before: t, after: &after, told: cluster.Announcement{
		ID: uuid.NewString(), Topology: t.id, Executor: m.executors[0],
		Move: cluster.Move{From: place(t.assignment, m.from), To: place(after.assignment, m.to), Executors: len(m.executors)},
	}}
	if !free || !cluster.AnswersMoves(n.model.supervisorsNow()[m.to.node]) {
		return h
	}
	w := &storm.LocalAssignment{TopologyID: t.id, Owner: after.assignment.Owner}
	w.Resources = after.assignment.WorkerResources[after.assignment.ExecutorNodePort[m.executors[0]]]
	for _, id := range slices.SortedFunc(slices.Values(m.executors), compareExecutors) {
		w.Executors = append(w.Executors, &storm.ExecutorInfo{TaskStart: int32(id[0]), TaskEnd: int32(id[1])})
	}
	h.told.Worker = w
	return h
}

func (n *Nimbus) announceMove(ctx context.Context, h *handover) error {
	n.announced.mu.Lock()
	defer n.announced.mu.Unlock()
	if err := n.cluster.Announce(ctx, h.told); err != nil {
		return err
	}
	n.announced.move.Store(h)
	n.stirStates()
	n.noteMove(cluster.MoveAnnounced, h.told, h.why)
	return nil
}

// withdrawMove ends the announcement: the target drops what it has made for a move that did not come to pass.
func (n *Nimbus) withdrawMove(ctx context.Context) {
	n.announced.mu.Lock()
	defer n.announced.mu.Unlock()
	n.announced.move.Store(nil)
	n.stirStates()
	if !n.Ready() || ctx.Err() != nil || n.announced.stopping.Load() {
		return // the next leader finds it, and tells what this one can no more
	}
	ctx, cancel := context.WithTimeout(ctx, withdrawWithin)
	defer cancel()
	if err := n.cluster.WithdrawAnnouncement(ctx); err != nil {
		n.log.Warn("the announcement of a move stays until the next one", zap.Error(err))
	}
}

// withdrawOrphan ends an announcement that an earlier leader has left. States need nothing of it: they go where the assignment says.
func (n *Nimbus) withdrawOrphan(ctx context.Context) error {
	n.announced.mu.Lock()
	defer n.announced.mu.Unlock()
	if n.announced.move.Load() != nil {
		return nil
	}
	a, err := n.cluster.Announcement(ctx)
	if err != nil || a.ID == "" {
		return err
	}
	if t := n.model.byID(a.Topology); t == nil || slotMap(t.assignment)[a.Executor].node != a.Move.To.Supervisor {
		n.noteMove(cluster.MoveGivenUp, a, "the nimbus that announced it has ended")
	}
	return n.cluster.WithdrawAnnouncement(ctx)
}

// awaitTarget returns when the states are mirrored and the slot is ready, or why that will not be.
func (n *Nimbus) awaitTarget(ctx context.Context, h *handover) error {
	ctx, cancel := context.WithTimeoutCause(ctx, readyWithin, fmt.Errorf("the target is not ready after %v", readyWithin))
	defer cancel()
	for slotReady := h.told.Worker == nil; ; {
		if !slotReady {
			if a, err := n.cluster.MoveAnswer(ctx); err == nil && a.ID == h.told.ID { // after an error it is read again
				if a.Refusal != "" {
					return errors.New(a.Refusal)
				}
				slotReady = true
			}
		}
		t, states := n.model.byID(h.topology), h.states.Load()
		switch {
		case !n.Ready() || n.announced.stopping.Load():
			return errNotLeader
		case states != nil && states.fault != "":
			return errors.New(states.fault)
		case n.model.supervisorsNow()[h.to.node] == nil || !n.takesWork(h.to.node, n.now()):
			return errors.New("the target is away")
		case t == nil || !h.fits(t, usedPorts(n.model.all())):
			return errChangedMeanwhile
		case slotReady && states != nil && states.ready:
			return nil
		case clock.Wait(ctx, handoverLook) != nil:
			return context.Cause(ctx)
		}
	}
}

func (n *Nimbus) switchNow(ctx context.Context, h *handover) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	t := n.model.byID(h.topology)
	if t == nil {
		return errChangedMeanwhile
	}
	return n.switchOver(ctx, t, h.plannedMove)
}

// awaitArrival returns when the target owns the states, or tells why they take the long way.
func (n *Nimbus) awaitArrival(ctx context.Context, h *handover) {
	ctx, cancel := context.WithTimeout(ctx, arriveWithin)
	defer cancel()
	for {
		s := h.states.Load()
		if s.fault != "" {
			n.noteMove(cluster.MoveByRecovery, h.told, s.fault)
		}
		if s.fault != "" || s.arrived || clock.Wait(ctx, handoverLook) != nil {
			return
		}
	}
}

func (n *Nimbus) noteMove(kind cluster.EventKind, a cluster.Announcement, why string) {
	n.events.note(cluster.Event{Kind: kind, Topology: a.Topology, Executors: a.Move.Executors, Moves: []cluster.Move{a.Move}, Why: why})
}
