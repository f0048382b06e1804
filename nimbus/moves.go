// SPDX-License-Identifier: Apache-2.0

// Taking executors to other supervisors, off slow machines or because an operator says so. moveplan.go says where to. Their keyed states follow
// them, see handover.go.

package nimbus

import (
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
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/straggler"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// betweenMoves is the time in which the site moves one straggler at most: the next one is chosen by what the last move changed.
	betweenMoves = time.Minute
	// slowFor is how long a machine counts as slow after its last straggler was seen. One that has been emptied shows none, and is no faster for it.
	slowFor = 10 * time.Minute
	// lastCommitWait bounds how long keyed states stay behind for the last commit of a bolt that leaves a Go worker.
	lastCommitWait = 2 * time.Second
)

// mover is what Nimbus remembers for moves.
type mover struct {
	// turn is held while a move is under way, and taken before changing.
	turn sync.Mutex
	// slow says when each supervisor was last seen to be slow. The map is replaced, never changed.
	slow atomic.Pointer[map[string]time.Time]
	// before is a topology as it was before a move, while the keyed states go by that; else nil.
	before atomic.Pointer[topologyState]
}

// noteSlow remembers the slow machines among the stragglers'. One goroutine calls it.
func (m *mover) noteSlow(found []straggler.Straggler, now time.Time) {
	slow := map[string]time.Time{}
	if old := m.slow.Load(); old != nil {
		maps.Copy(slow, *old)
	}
	maps.DeleteFunc(slow, func(_ string, seen time.Time) bool { return now.Sub(seen) >= slowFor })
	for _, s := range found {
		if s.Cause == straggler.SlowMachine {
			slow[s.Supervisor] = now
		}
	}
	m.slow.Store(&slow)
}

func (m *mover) isSlow(node string) bool {
	slow := m.slow.Load()
	return slow != nil && !(*slow)[node].IsZero()
}

// forStates gives a topology with the assignment that its keyed states go by.
func (m *mover) forStates(t *topologyState) *topologyState {
	if before := m.before.Load(); before != nil && t != nil && before.id == t.id {
		return before
	}
	return t
}

// moveStraggler moves the first executor that a slow machine holds up and that has a better place. It says whether it tried.
func (n *Nimbus) moveStraggler(ctx context.Context, found []straggler.Straggler) (bool, error) {
	for _, s := range found {
		t := n.model.byID(s.Topology)
		if s.Cause != straggler.SlowMachine || t == nil || !t.readable() || t.base.Status != storm.TopologyStatus_ACTIVE {
			continue
		}
		if policy, _ := config.ParseStragglerPolicy(t.code.conf[config.GustStragglerPolicy]); policy != config.MoveStragglers {
			continue
		}
		id := storm.ExecutorID{int64(s.First), int64(s.Last)}
		m, err := planMove(t, id, n.placesNow().fitting(t, id, n.openSupervisors("")), usedPorts(n.model.all()))
		if err != nil || m.from != (slotKey{s.Supervisor, s.Port}) {
			continue // it has nowhere to go, or has left since it told of itself
		}
		m.why = "their machine is slow"
		return true, n.move(ctx, m)
	}
	return false, nil
}

// openSupervisors gives the ports of those that may get work: the ones with this id or host, or for "" all that are not slow.
func (n *Nimbus) openSupervisors(name string) map[string][]int64 {
	open, now := map[string][]int64{}, n.now()
	for node, info := range n.model.supervisorsNow() {
		meant := name == node || name == info.Hostname
		if name == "" {
			meant = !n.mover.isSlow(node)
		}
		if meant && n.takesWork(node, now) && !n.model.isBlacklisted(node) {
			open[node] = info.Meta
		}
	}
	return open
}

// move carries a move out, unless another one is under way. It returns when the assignment has changed; after an error it has not.
func (n *Nimbus) move(ctx context.Context, m plannedMove) error {
	if !n.mover.turn.TryLock() {
		return errors.New("another move is under way")
	}
	defer n.mover.turn.Unlock()
	return n.handOver(ctx, m)
}

// switchOver writes the assignment that a move leads to, if the move would still be planned so. The caller holds changing.
func (n *Nimbus) switchOver(ctx context.Context, t *topologyState, m plannedMove) error {
	if !m.fits(t, usedPorts(n.model.all())) {
		return errChangedMeanwhile
	}
	slots := slotMap(t.assignment)
	for _, id := range m.executors {
		slots[id] = m.to
	}
	c := n.changeTo(t, slots, false, n.now())
	c.restarted, c.next.ExecutorStartTimeSecs = m.executors, m.startTimes(t.assignment, c.next.ExecutorStartTimeSecs[m.executors[0]])
	c.moved = &cluster.Event{
		Kind: cluster.ExecutorsMoved, Topology: t.id, Executors: len(m.executors), Why: m.why,
		Moves: []cluster.Move{{From: place(t.assignment, m.from), To: place(c.next, m.to), Executors: len(m.executors)}},
	}
	n.mover.before.Store(t)
	defer n.stirStates()
	defer n.mover.before.Store(nil)
	if err := n.writeAssignment(ctx, c); err != nil {
		return fmt.Errorf("assign topology %s: %w", t.id, err)
	}
	if t.onGo(m.executors[0]) {
		n.awaitLeaving(ctx, m)
	}
	n.log.Info("executors moved", zap.String("topology_id", t.id), zap.Int("executors", len(m.executors)), zap.String("node", m.from.node),
		zap.Int64("port", m.from.port), zap.String("to_node", m.to.node), zap.Int64("to_port", m.to.port), zap.String("why", m.why))
	return nil
}

// awaitLeaving waits until the old worker has closed what moves, which it tells by statistics without it. So the last commits get through.
// One that comes later is refused, and its tuples are replayed.
func (n *Nimbus) awaitLeaving(ctx context.Context, m plannedMove) {
	ctx, done := context.WithTimeout(ctx, lastCommitWait)
	defer done()
	// However the watch ends, the move goes on.
	_ = n.cluster.WatchWorkerBeat(ctx, m.topology, m.from.node, m.from.port, func(beat *storm.ClusterWorkerHeartbeat) {
		if beat != nil {
			for e := range beat.ExecutorStats {
				if slices.Contains(m.executors, storm.ExecutorID{int64(e.TaskStart), int64(e.TaskEnd)}) {
					return
				}
			}
		}
		done()
	})
}
