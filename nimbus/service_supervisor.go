// SPDX-License-Identifier: Apache-2.0

// The calls that supervisors and workers make.

package nimbus

import (
	"context"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/summary"
	"github.com/gust-stream/gust/thrift/storm"
)

// GetLeader returns the leader. It returns nil while there is none or this Nimbus is still taking over, and clients then ask again.
func (n *Nimbus) GetLeader(context.Context) (*storm.NimbusSummary, error) {
	if n.cluster.Epoch() == 0 {
		return nil, apierr.ErrNoSession
	}
	list, leader := n.model.Nimbuses()
	for _, s := range list {
		if !summary.IsNimbus(s, leader) {
			continue
		}
		if !n.Ready() && summary.IsNimbus(s, n.self.String()) {
			return nil, nil
		}
		return n.summaries.Nimbus(s, true), nil
	}
	return nil, nil
}

// SendSupervisorWorkerHeartbeats records the heartbeats that a supervisor has collected. A standby and a Nimbus that is cut off
// from ZooKeeper refuse them, so that the supervisor looks for the leader. A Nimbus that is taking over discards them.
func (n *Nimbus) SendSupervisorWorkerHeartbeats(_ context.Context, beats *storm.SupervisorWorkerHeartbeats) error {
	if !n.Ready() || beats == nil {
		if leader := n.election.OtherLeader(); leader != "" || n.cluster.Epoch() == 0 {
			return apierr.NotLeader(leader)
		}
		return nil
	}
	n.detector.SupervisorHeartbeat(beats)
	return nil
}

// SendSupervisorWorkerHeartbeat records the heartbeat of a worker that cannot reach its supervisor.
func (n *Nimbus) SendSupervisorWorkerHeartbeat(ctx context.Context, hb *storm.SupervisorWorkerHeartbeat) error {
	if !n.Ready() || hb == nil {
		return nil
	}
	if admitted(ctx, n.model.ByID(hb.StormID)) == nil {
		return apierr.UnknownID(hb.StormID)
	}
	n.detector.WorkerHeartbeat(hb)
	return nil
}

// GetSupervisorAssignments returns everything that a supervisor should run. While this Nimbus is not ready it returns nil, never an
// empty set, which would make the supervisor stop its workers.
func (n *Nimbus) GetSupervisorAssignments(_ context.Context, node string) (*storm.SupervisorAssignments, error) {
	if !n.Ready() {
		return nil, nil
	}
	set := map[string]*storm.Assignment{}
	for _, p := range n.model.PublishedFor(node) {
		set[p.ID] = p.Assignment
	}
	return &storm.SupervisorAssignments{StormAssignment: set}, nil
}

// ProcessWorkerMetrics discards a worker's metrics, because nothing in gust reads them.
func (n *Nimbus) ProcessWorkerMetrics(context.Context, *storm.WorkerMetrics) error { return nil }
