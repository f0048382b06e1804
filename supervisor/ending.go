// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file delays a new worker while an old worker of its topology is stopping on a port that the topology keeps, as after a
// rebalance. A Storm worker listens until it exits, so the new worker would mistake it for its successor, and the tuples sent to
// it would be lost.
//
// A supervisor sees its own ports. For the others, Nimbus marks the start time of the workers that a rebalance has replaced
// (cluster.RebalancedAt). Before the first launch with that start time, a port asks each other supervisor that has such a worker whether
// an old one is left. Stopping a worker never waits for anything, so no two supervisors wait for each other, and every wait is bounded.
// Nothing is stored: a supervisor that restarts simply asks again.

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// endingPatience is how long a launch waits for an old worker beyond its grace period. endingPause is the polling
	// interval.
	endingPatience = 5 * time.Second
	endingPause    = 20 * time.Millisecond
)

// endingQuestion asks whether a worker of a topology that the rebalance with this start time replaces on its port is still there.
type endingQuestion struct {
	Topology string `json:"topology"`
	Since    int64  `json:"since"`
}

func endingCall() extension.Method[endingQuestion, bool] {
	return extension.Bind[endingQuestion, bool](extension.WorkersEnding)
}

// outdated reports whether a port's worker belongs to the topology and is about to be stopped. Callers hold mu.
func (s *Supervisor) outdated(topologyID string, number int) bool {
	has, want := s.board.currentOf(number), s.given[number]
	if has == nil || has.TopologyID != topologyID {
		return false
	}
	since := s.ports[number].workerSince.Load()
	return !slot.Equivalent(has, want.Assignment) || since != 0 && since < want.Since
}

// othersEnd reports whether another port has a worker of the topology that is about to be replaced by one of the same topology.
// It returns false if the port own is itself to be replaced, because that worker is stopped only after its launch.
func (s *Supervisor) othersEnd(topologyID string, own int) (ending bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for number, want := range s.given {
		switch {
		case !s.outdated(topologyID, number):
		case number == own:
			return false
		case want.Assignment != nil && want.Assignment.TopologyID == topologyID:
			ending = true
		}
	}
	return ending
}

// answerEnding answers another supervisor. If the rebalance has not arrived here yet, any worker of the topology may be an old one.
func (s *Supervisor) answerEnding(_ context.Context, q endingQuestion) (bool, error) {
	if s.rebalancedAt(q.Topology) < q.Since && s.board.serves(q.Topology) {
		s.askNow()
		return true, nil
	}
	return s.othersEnd(q.Topology, 0), nil
}

// rebalancedAt returns the start time of the workers that the topology's last rebalance has replaced, or 0.
func (s *Supervisor) rebalancedAt(topologyID string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cluster.RebalancedAt(s.assignments[topologyID])
}

// nodesSince returns the other supervisors that have a worker of the topology with this start time.
func (s *Supervisor) nodesSince(q endingQuestion) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	nodes := map[string]bool{}
	if a := s.assignments[q.Topology]; a != nil {
		for id, at := range a.ExecutorNodePort {
			if at != nil && !isNode(at.Node, s.id) && a.ExecutorStartTimeSecs[id] == q.Since {
				nodes[at.Node] = true
			}
		}
	}
	return slices.Collect(maps.Keys(nodes))
}

// awaitPeers returns when no other supervisor has an old worker left, or ctx ends.
func (s *Supervisor) awaitPeers(ctx context.Context, q endingQuestion) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, node := range s.nodesSince(q) {
		all.Go(func() { s.awaitPeer(ctx, node, q) })
	}
}

// awaitPeer does not wait for a supervisor that cannot be reached, which stops no worker. Storm's supervisor cannot answer, and gets the
// time in which it kills one.
func (s *Supervisor) awaitPeer(ctx context.Context, node string, q endingQuestion) {
	info, err := s.state.Supervisor(ctx, node)
	if err != nil || info == nil {
		return
	}
	conn, err := rpc.Dial(ctx, net.JoinHostPort(info.Hostname, strconv.Itoa(int(info.GetServerPort()))), s.peers)
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }() // It was used only for queries.
	for {
		ending, err := endingCall().Ask(ctx, storm.NewNimbusClient(conn), q)
		if err != nil {
			_ = clock.Wait(ctx, s.cfg.Slot.KillGrace+time.Second) // the launch follows either way
			return
		}
		if !ending || clock.Wait(ctx, endingPause) != nil {
			return
		}
	}
}

// awaitEnding returns when no old worker is in the way any more, or it has taken too long. Other supervisors are asked only if q.Since
// is set.
func (p *port) awaitEnding(ctx context.Context, q endingQuestion) {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Slot.KillGrace+endingPatience)
	defer cancel()
	if q.Since != 0 {
		p.awaitPeers(ctx, q)
	}
	for p.othersEnd(q.Topology, p.number) {
		if clock.Wait(ctx, endingPause) != nil {
			return
		}
	}
}
