// SPDX-License-Identifier: Apache-2.0

// The workers that run, but have never connected to each other.

package replication

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

// connectsWithin is how long two workers may both send heartbeats without a connection, after their supervisor has begun to report that.
const connectsWithin = 30 * time.Second

// unconnected returns one missing connection for each topology that has one, and updates s.unconnectedSince. Moving a worker would not
// help, because the cause is usually a setting that all of them share.
func (rc *Controller) unconnected(s *recordSet, reports map[string]monitor.Symptoms, now time.Time) (list []problems.Separation) {
	since := map[refusal]time.Time{}
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		for _, l := range reports[node].Workers {
			t := rc.Model.ByID(l.Topology)
			if l.UnconnectedPort == 0 || t == nil {
				continue
			}
			r := refusal{l.Topology, node, model.Slot{Node: l.Supervisor, Port: l.UnconnectedPort}}
			runs := func(slot model.Slot) bool { return rc.isListening(t, slot, now) }
			if !runs(r.to) || !slices.ContainsFunc(t.SendersOn(node, r.to), runs) {
				continue
			}
			since[r] = cmp.Or(s.unconnectedSince[r], now)
			listed := slices.ContainsFunc(list, func(x problems.Separation) bool { return x.Topology == t.ID })
			if !listed && now.Sub(since[r]) >= connectsWithin {
				list = append(list, problems.Separation{
					Topology: t.ID, Leaves: rc.Model.HostOf(node), Stays: rc.Model.HostOf(r.to.Node), UnconnectedPort: r.to.Port, Since: since[r], Seen: now,
				})
			}
		}
	}
	s.unconnectedSince = since
	return list
}
