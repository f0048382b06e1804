// SPDX-License-Identifier: Apache-2.0

// What Nimbus tells of its site, for monitoring.

package nimbus

import (
	"context"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// Facts is the site at one moment, as far as it is in memory.
type Facts struct {
	Supervisors []*storm.SupervisorSummary
	// Topologies are all, the oldest first.
	Topologies []TopologyFacts
}

// TopologyFacts is this site's part of a topology.
type TopologyFacts struct {
	ID, Name string
	Status   storm.TopologyStatus
	Launched time.Time
	// Executors are all that should run, Unplaced those of them that have no slot.
	Workers, Executors, Unplaced int
	// Stats reads its current statistics from the cluster state.
	Stats func(context.Context) (*stats.Topology, error)
}

// Facts waits for nothing. It means something only while Nimbus is Ready.
func (n *Nimbus) Facts() Facts {
	all := n.model.all()
	f := Facts{Supervisors: n.supervisorSummaries(all), Topologies: make([]TopologyFacts, len(all))}
	for i, t := range all {
		slots := map[slotKey]bool{}
		for _, info := range t.places() {
			slots[keyOf(info)] = true
		}
		f.Topologies[i] = TopologyFacts{
			ID: t.id, Name: t.name(), Status: t.base.Status, Launched: time.Unix(int64(t.base.GetLaunchTimeSecs()), 0),
			Workers: len(slots), Executors: len(t.executors), Unplaced: max(len(t.executors)-len(t.places()), 0),
			Stats: func(ctx context.Context) (*stats.Topology, error) { return n.statsOf(ctx, t) },
		}
	}
	return f
}
