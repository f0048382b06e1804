// SPDX-License-Identifier: Apache-2.0

// Validating the heartbeats that supervisors and workers send.

package failure

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// SupervisorHeartbeat records a supervisor's heartbeat and those of its workers.
func (fd *Detector) SupervisorHeartbeat(beats *storm.SupervisorWorkerHeartbeats) {
	node, now := beats.SupervisorID, fd.Now()
	known := fd.knowsSupervisor(node)
	if !fd.hearRoster(node, beats.WorkerHeartbeats, now) {
		if accepted := fd.hearWorkers(node, beats.WorkerHeartbeats, now); known {
			fd.setRoster(node, accepted)
		}
	}
	if !known { // Unknown ids are not stored, so that a client cannot fill memory with them.
		fd.Replication.NoteUnregistered(node)
		return
	}
	switch silence, first := fd.supervisorBeat(node, now); {
	case first:
		fd.Scheduling.Schedule()
	case silence >= fd.cfg.Detection:
		if silence < fd.cfg.TaskTimeout {
			fd.late.add(lateBeat{node: node, began: now.Add(-silence), ended: now})
		}
		fd.supervisorReturned(node, silence)
	}
}

// acceptedBeat is a worker's heartbeat with only those executors that an assignment gives to its supervisor.
type acceptedBeat struct {
	*storm.SupervisorWorkerHeartbeat
	assignment *storm.Assignment
}

// hearWorkers records the heartbeats of those executors that are assigned to node, or to any supervisor if node is "", and returns them.
func (fd *Detector) hearWorkers(node string, beats []*storm.SupervisorWorkerHeartbeat, now time.Time) (accepted []acceptedBeat) {
	for _, hb := range beats {
		a := fd.assignmentOf(hb)
		if a == nil {
			continue
		}
		if kept := ownExecutors(hb, a, node); kept != nil {
			fd.workerBeat(kept, now)
			accepted = append(accepted, acceptedBeat{kept, a})
		}
	}
	return accepted
}

// assignmentOf returns the current assignment of a heartbeat's topology, or nil.
func (fd *Detector) assignmentOf(hb *storm.SupervisorWorkerHeartbeat) *storm.Assignment {
	if hb == nil {
		return nil
	}
	if t := fd.Model.ByID(hb.StormID); t != nil {
		return t.Assignment
	}
	return nil
}

// WorkerHeartbeat records a heartbeat that a worker sent directly to Nimbus.
func (fd *Detector) WorkerHeartbeat(hb *storm.SupervisorWorkerHeartbeat) {
	fd.hearWorkers("", []*storm.SupervisorWorkerHeartbeat{hb}, fd.Now())
}

// knowsSupervisor reports whether a supervisor is registered or has an assignment.
func (fd *Detector) knowsSupervisor(id string) bool {
	if id == "" || fd.Model.Supervisors()[id] != nil {
		return id != ""
	}
	for _, t := range fd.Model.All() {
		if t.Assignment != nil && t.Assignment.NodeHost[id] != "" {
			return true
		}
	}
	return false
}

// supervisorReturned gives the executors of a supervisor that has returned a new launch grace, and requests a scheduling pass.
func (fd *Detector) supervisorReturned(node string, silence time.Duration) {
	now := fd.Now()
	if slices.ContainsFunc(fd.Model.All(), func(t *model.Topology) bool { return t.RunsOn(node) }) {
		fd.noteWaking(node, now.Add(min(silence, fd.cfg.TaskTimeout)))
	}
	fd.Events.Add(cluster.Event{
		Kind: cluster.SupervisorBack, Supervisor: node, Host: fd.Model.HostOf(node), Why: fmt.Sprintf("it was silent for %v", silence.Round(100*time.Millisecond)),
	})
	for _, t := range fd.Model.All() {
		if t.Assignment == nil || t.Assignment.NodeHost[node] == "" {
			continue
		}
		fd.Model.Update(t.ID, func(t model.Topology) model.Topology {
			t.PlacedAt = placedAgain(&t, node, now)
			return t
		})
	}
	fd.Scheduling.Schedule()
}

// placedAgain returns the topology's placement times, with those on one supervisor set to now.
func placedAgain(t *model.Topology, node string, now time.Time) map[storm.ExecutorID]time.Time {
	placed := maps.Clone(t.PlacedAt)
	for id, info := range t.Assignment.ExecutorNodePort {
		if info.Node == node {
			placed[id] = now
		}
	}
	return placed
}

// ownExecutors returns a heartbeat with only the executors that are assigned to node, or to any supervisor if node is "". It returns
// nil if none remain. A sender thus cannot keep another supervisor's executors alive, or fill memory with invented ones.
func ownExecutors(hb *storm.SupervisorWorkerHeartbeat, a *storm.Assignment, node string) *storm.SupervisorWorkerHeartbeat {
	foreign := func(e *storm.ExecutorInfo) bool {
		if e == nil {
			return true
		}
		slot := a.ExecutorNodePort[storm.ExecutorID{int64(e.TaskStart), int64(e.TaskEnd)}]
		return slot == nil || node != "" && slot.Node != node && !strings.HasPrefix(slot.Node, node+numaMark)
	}
	if slices.ContainsFunc(hb.Executors, foreign) {
		out := *hb
		out.Executors = slices.DeleteFunc(slices.Clone(hb.Executors), foreign)
		hb = &out
	}
	if len(hb.Executors) == 0 {
		return nil
	}
	return hb
}

// numaMark follows the supervisor's id in the id of one of its NUMA zones.
const numaMark = "-numa-"
