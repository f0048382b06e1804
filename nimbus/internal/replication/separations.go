// SPDX-License-Identifier: Apache-2.0

// Taking the supervisors' reports on the links between workers to package sickness, and acting on its separations.

package replication

import (
	"cmp"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/sickness"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

// separate updates the separations, orders the moves that are due, and publishes both.
func (rc *Controller) separate(s *recordSet, reports map[string]monitor.Symptoms, now time.Time) {
	var links []sickness.Link
	for node, report := range reports {
		for _, l := range report.Workers {
			t := rc.Model.ByID(l.Topology)
			if t != nil && node != l.Supervisor && rc.worksOn(t, node, now) && rc.worksOn(t, l.Supervisor, now) {
				links = append(links, sickness.Link{Topology: l.Topology, From: node, To: l.Supervisor, Wait: time.Duration(l.WaitMillis) * time.Millisecond})
			}
		}
	}
	s.separations = s.separator.Assess(links, rc.Detector.Timeout(), now)
	departures := map[string]model.Departure{}
	var list []problems.Separation
	for _, x := range s.separations {
		if x.IsMoving(now) {
			departures[x.Topology] = model.Departure{Node: x.Leaves, Ordered: x.Moved}
		}
		list = append(list, problems.Separation{
			Topology: x.Topology, Since: x.Since, Seen: x.Seen,
			Leaves: cmp.Or(rc.Model.HostOf(x.Leaves), x.Leaves), Stays: cmp.Or(rc.Model.HostOf(x.Stays), x.Stays),
		})
	}
	s.departures = departures
	rc.separations.Store(&list)
}

// worksOn reports whether a topology has an executor on a supervisor that is heard from and keeps its executors.
func (rc *Controller) worksOn(t *model.Topology, node string, now time.Time) bool {
	silence, reported := rc.Detector.SupervisorSilence(node, now)
	if !reported || silence >= rc.Detector.Timeout() || rc.Model.Restrictions()[node] == model.Evicted {
		return false
	}
	for _, slot := range t.LocalSlots() {
		if slot.Node == node {
			return true
		}
	}
	return false
}

// Separations returns the topologies whose workers cannot reach each other, or recently could not. The caller must not change the list.
func (rc *Controller) Separations() []problems.Separation {
	if list := rc.separations.Load(); list != nil {
		return *list
	}
	return nil
}
