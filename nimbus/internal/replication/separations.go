// SPDX-License-Identifier: Apache-2.0

// Taking the supervisors' reports on the links between workers to package sickness, and acting on its separations.

package replication

import (
	"cmp"
	"slices"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/sickness"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

// separate updates the separations, orders the moves that are due, and publishes both.
func (rc *Controller) separate(s *recordSet, reports map[string]monitor.Symptoms, blockedLoads []sickness.Link, now time.Time) {
	links := append(rc.stuckLinks(s, reports, now), blockedLoads...)
	s.separations = s.separator.Assess(links, rc.Detector.Timeout(), now)
	departures := map[string]model.Departure{}
	var list []problems.Separation
	for _, x := range s.separations {
		if x.IsMoving(now) {
			departures[x.Topology] = model.Departure{Node: x.Leaves, Ordered: x.Moved}
		}
		if x.BlocksLoad { // The case of the link is the problem.
			continue
		}
		list = append(list, problems.Separation{
			Topology: x.Topology, Since: x.Since, Seen: x.Seen,
			Leaves: cmp.Or(rc.Model.HostOf(x.Leaves), x.Leaves), Stays: cmp.Or(rc.Model.HostOf(x.Stays), x.Stays),
		})
	}
	for _, x := range rc.unconnected(s, reports, now) {
		if !slices.ContainsFunc(list, func(other problems.Separation) bool { return other.Topology == x.Topology }) {
			list = append(list, x)
		}
	}
	s.departures = departures
	rc.separations.Store(&list)
}

// refusal is a worker whose port refuses the connections from a supervisor's machine.
type refusal struct {
	topology, from string
	to             model.Slot
}

// stuckLinks returns the reported links that matter, and updates s.refusedSince.
func (rc *Controller) stuckLinks(s *recordSet, reports map[string]monitor.Symptoms, now time.Time) (links []sickness.Link) {
	refusedSince := map[refusal]time.Time{}
	for node, report := range reports {
		for _, l := range report.Workers {
			if l.UnconnectedPort != 0 {
				continue
			}
			t := rc.Model.ByID(l.Topology)
			if t == nil || node == l.Supervisor || !rc.worksOn(t, node, now) || !rc.worksOn(t, l.Supervisor, now) {
				continue
			}
			wait := time.Duration(l.WaitMillis) * time.Millisecond
			if l.RefusedPort != 0 {
				r := refusal{l.Topology, node, model.Slot{Node: l.Supervisor, Port: l.RefusedPort}}
				if !rc.isListening(t, r.to, now) {
					continue
				}
				refusedSince[r] = cmp.Or(s.refusedSince[r], now)
				wait = now.Sub(refusedSince[r])
			}
			links = append(links, sickness.Link{Topology: l.Topology, From: node, To: l.Supervisor, Wait: wait})
		}
	}
	s.refusedSince = refusedSince
	return links
}

// isListening reports whether the worker on a slot should accept connections: it sends heartbeats, and has not died lately.
func (rc *Controller) isListening(t *model.Topology, slot model.Slot, now time.Time) bool {
	recently := now.Add(-rc.Detector.Timeout())
	if slices.ContainsFunc(rc.Detector.DeathsOf(t.ID, slot, now).Times, recently.Before) {
		return false
	}
	for executor, at := range t.LocalSlots() {
		if model.SlotOf(at) == slot {
			return rc.Detector.HeardSince(t.ID, executor, recently)
		}
	}
	return false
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
