// SPDX-License-Identifier: Apache-2.0

// Workers that cannot start because another program has their port.

package failure

import (
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// noteTakenPort has the registrations read again if one does not show yet what a report says. A change within one fires no watch.
func (fd *Detector) noteTakenPort(slot model.Slot, d model.WorkerDeaths) {
	fresh := len(d.Times) > 0 && d.Received.Sub(d.Times[len(d.Times)-1]) < deathsTTL
	if d.Cause == errcode.PortTaken && fresh && !slices.Contains(cluster.WithheldPorts(fd.Model.Supervisors()[slot.Node]), slot.Port) {
		fd.ReadSupervisors()
	}
}

// addWithheld adds the executors on withheld ports to the dead ones of a verdict.
func addWithheld(j model.Verdict, topologies []*model.Topology, withheld map[model.Slot]bool) {
	if len(withheld) == 0 {
		return
	}
	for _, t := range topologies {
		for id, info := range t.LocalSlots() {
			if !withheld[model.SlotOf(info)] {
				continue
			}
			if j.Dead[t.ID] == nil {
				j.Dead[t.ID] = map[storm.ExecutorID]bool{}
			}
			j.Dead[t.ID][id] = true
		}
	}
}
