// SPDX-License-Identifier: Apache-2.0

// Summaries of topologies, supervisors and Nimbuses, made from what is in memory.

package summary

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Builder builds summaries. It is safe for concurrent use.
type Builder struct {
	// Conf is Nimbus's whole conf.
	Conf  config.Conf
	Model *model.Model
	Blobs Blobs
	Now   func() time.Time
}

// Blobs is what this package needs from package blobsync.
type Blobs interface {
	Replicas(keys []string) int
}

// Cluster returns the answer of getClusterInfo.
func (b *Builder) Cluster() *storm.ClusterSummary {
	topologies := b.Model.All()
	return &storm.ClusterSummary{
		Supervisors: b.Supervisors(topologies),
		Topologies:  b.Topologies(topologies),
		Nimbuses:    b.nimbuses(),
	}
}

// Supervisors lists the supervisors by host and id.
func (b *Builder) Supervisors(topologies []*model.Topology) []*storm.SupervisorSummary {
	infos, read := b.Model.SupervisorsWithTime()
	used := model.UsedPorts(topologies)
	out := make([]*storm.SupervisorSummary, 0, len(infos))
	for id, info := range infos {
		out = append(out, b.Supervisor(id, info, len(used[id]), read))
	}
	b.AddUsage(out, topologies)
	slices.SortFunc(out, func(x, y *storm.SupervisorSummary) int {
		return cmp.Or(cmp.Compare(x.Host, y.Host), cmp.Compare(x.SupervisorID, y.SupervisorID))
	})
	return out
}

// Supervisor describes a supervisor whose registration was read at the given time. used is the number of its assigned ports.
func (b *Builder) Supervisor(id string, info *storm.SupervisorInfo, used int, read time.Time) *storm.SupervisorSummary {
	s := storm.NewSupervisorSummary()
	s.Host, s.SupervisorID = info.Hostname, id
	s.UptimeSecs = int32(info.GetUptimeSecs() + int64(b.Now().Sub(read)/time.Second))
	s.NumUsedWorkers = int32(used)
	s.NumWorkers = int32(len(info.Meta))
	if b.Model.IsDrained(id) { // None of its slots is free.
		s.NumWorkers = s.NumUsedWorkers
	}
	s.TotalResources = info.ResourcesMap
	if s.TotalResources == nil {
		s.TotalResources = map[string]float64{}
	}
	if info.Version != nil {
		s.Version = *info.Version
	}
	s.Blacklisted = new(b.Model.IsBlacklisted(id))
	return s
}

// Topologies describes topologies in the given order.
func (b *Builder) Topologies(topologies []*model.Topology) []*storm.TopologySummary {
	out := make([]*storm.TopologySummary, len(topologies))
	for i, t := range topologies {
		out[i] = b.Topology(t)
	}
	return out
}

// Topology describes one topology.
func (b *Builder) Topology(t *model.Topology) *storm.TopologySummary {
	s := &storm.TopologySummary{
		ID: t.ID, Name: t.Name(), UptimeSecs: t.Uptime(b.Now()), Status: t.Base.Status.String(),
		StormVersion: t.Code.User.StormVersion, TopologyVersion: t.Base.TopologyVersion, Owner: t.Base.Owner,
	}
	if t.Assignment != nil {
		for id := range t.Assignment.ExecutorNodePort {
			s.NumTasks += int32(id[1] - id[0] + 1)
		}
		s.NumExecutors = int32(len(t.Assignment.ExecutorNodePort))
		s.NumWorkers = int32(len(t.Assignment.WorkerResources))
	}
	if t.Status != "" {
		s.SchedStatus = &t.Status
	}
	s.ReplicationCount = new(b.Replicas(t))
	wanted, given := requested(t), assigned(t)
	s.RequestedMemonheap, s.RequestedMemoffheap, s.RequestedCPU = &wanted.OnHeap, &wanted.OffHeap, &wanted.CPU
	s.RequestedGenericResources = wanted.Other
	s.AssignedMemonheap, s.AssignedMemoffheap, s.AssignedCPU = &given.OnHeap, &given.OffHeap, &given.CPU
	s.AssignedGenericResources = given.Other
	return s
}

// nimbuses lists the Nimbuses as clients see them.
func (b *Builder) nimbuses() []*storm.NimbusSummary {
	list, leader := b.Model.Nimbuses()
	out := make([]*storm.NimbusSummary, len(list))
	for i, s := range list {
		out[i] = b.Nimbus(s, IsNimbus(s, leader))
	}
	return out
}

// Nimbus returns an entry as clients see it, with the uptime instead of the start time.
func (b *Builder) Nimbus(s *storm.NimbusSummary, leads bool) *storm.NimbusSummary {
	out := *s
	out.UptimeSecs = int32(max(0, b.Now().Unix()-int64(s.UptimeSecs)))
	out.IsLeader = leads
	return &out
}

// IsNimbus reports whether an entry is the Nimbus that an election entry (host:port or host:port:tlsPort) names.
func IsNimbus(s *storm.NimbusSummary, entry string) bool {
	rest, ok := strings.CutPrefix(entry, s.Host+":"+strconv.Itoa(int(s.Port)))
	return ok && (rest == "" || strings.HasPrefix(rest, ":"))
}

// Replicas returns the number of Nimbuses that have all blobs of a topology's code.
func (b *Builder) Replicas(t *model.Topology) int32 {
	return int32(b.Blobs.Replicas(model.TopologyKeys(t.ID)))
}
