// SPDX-License-Identifier: Apache-2.0

// Reporting rebuilt records and conflicting histories, and removing the claims that are settled.

package replication

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// recordOf returns the record of a task, or else what remains of it after its removal.
func (s *recordSet) recordOf(name stateapi.Name) replica.SetRecord {
	if k := s.records[name]; k != nil {
		return k.SetRecord()
	}
	return s.removals[name].SetRecord()
}

// conflicts counts, by component, the tasks with claimed data that the confirmed records do not account for.
func (s *recordSet) conflicts() map[stateapi.Name]problems.State {
	all := map[stateapi.Name]problems.State{}
	for name, claims := range s.claims {
		w := s.recordOf(name)
		rivals := w.Rivals(claims)
		if len(rivals) == 0 || s.heldBack[name] || s.parked[name] {
			continue
		}
		key := withoutTask(name)
		c := all[key]
		c.Component = name.Component
		c.Conflicting++
		if !w.Exists() {
			c.Unrecorded++
		}
		for _, r := range rivals {
			if !slices.Contains(c.Holders, string(r.From)) {
				c.Holders = append(c.Holders, string(r.From))
			}
		}
		slices.Sort(c.Holders)
		all[key] = c
	}
	return all
}

// IdleConflicts returns the conflicts and the gaps of topologies that are not running, by topology name.
func (rc *Controller) IdleConflicts() map[string][]problems.State {
	idle := map[string][]problems.State{}
	for name, states := range rc.currentSnapshot().degraded {
		if t := rc.Model.ByName(name.Topology); t != nil && t.StateOwner() == name.Owner {
			continue
		}
		for _, s := range states {
			if s.Conflicting > 0 || s.Gapped > 0 {
				idle[name.Topology] = append(idle[name.Topology], s)
			}
		}
	}
	return idle
}

func countTasks(n int) string {
	if n == 1 {
		return "1 task"
	}
	return fmt.Sprintf("%d tasks", n)
}

// addEvent logs an event about the states of a topology, which need not be running.
func (rc *Controller) addEvent(kind cluster.EventKind, topology, why string) {
	event := cluster.Event{Kind: kind, Why: why}
	if t := rc.Model.ByName(topology); t != nil {
		event.Topology = t.ID
	}
	rc.Log.Warn("keyed state: "+string(kind), zap.String("topology", topology), zap.String("why", why))
	rc.Events.Add(event)
}

// reportConflicts makes an event for each topology whose first conflict has appeared, or whose last one has gone.
func (rc *Controller) reportConflicts(s *recordSet) {
	tasks := map[string]int{}
	for name, c := range s.conflicts() {
		tasks[name.Topology] += c.Conflicting
	}
	for name := range s.heldBack {
		if before := s.conflicting[name.Topology]; before > 0 {
			tasks[name.Topology] = before
		}
	}
	for topology, count := range tasks {
		if s.conflicting[topology] == 0 {
			rc.addEvent(cluster.StateConflict, topology, fmt.Sprintf(
				"the keyed state of %s of topology %s has conflicting histories, which are all kept; run gust state conflicts %[2]s", countTasks(count), topology,
			))
		}
	}
	for topology := range s.conflicting {
		if tasks[topology] == 0 {
			rc.addEvent(cluster.StateResolved, topology, "the keyed states of topology "+topology+" have no conflicts any more")
		}
	}
	s.conflicting = tasks
}

// wasRebuilt reports whether a step has made a record of claimed data.
func wasRebuilt(old, next replica.SetRecord, claims []replica.Claim) bool {
	return slices.ContainsFunc(old.Rivals(claims), func(c replica.Claim) bool { return next.Classify(c.Stamp) == replica.Covered })
}

// dropSettled removes the claims that the records account for, and the removals that are older than the retention time. A claim on data
// never expires. A new leader keeps each removal for a full retention time, because supervisors that were down may still hold the data.
func (rc *Controller) dropSettled(ctx context.Context, s *recordSet) error {
	retain := time.Duration(rc.cfg.Conf.Int(config.GustStateRetainSecs, 0)) * time.Second
	expired := func(millis int64) bool { return retain > 0 && rc.Now().Sub(time.UnixMilli(millis)) > retain }
	for name, claims := range s.claims {
		w := s.recordOf(name)
		for _, c := range claims {
			_, registered := s.peers[string(c.From)]
			decided := !s.heldBack[name] && !s.parked[name] && w.Exists()
			abandoned := !registered && expired(c.Since)
			obsolete := decided || abandoned
			moot := !c.HasData() && obsolete
			if !w.Accounts(c) && !moot {
				continue
			}
			if err := rc.States.RemoveClaim(ctx, name, c.From); err != nil {
				return err
			}
		}
	}
	for name, r := range s.removals {
		if !expired(max(r.Time, s.survey.began.UnixMilli())) {
			continue
		}
		if err := rc.States.ForgetRemoval(ctx, name); err != nil {
			return err
		}
		delete(s.removals, name)
	}
	return nil
}
