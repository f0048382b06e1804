// SPDX-License-Identifier: Apache-2.0

// This file follows the progress of recoveries and migrations, which the new primaries write into their inventories.

package replication

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// progressPause is the interval between two readings of the progress.
	progressPause = time.Second
	// stalledAfter is how long a supervisor's recoveries may stand still before the problem says so.
	stalledAfter = 30 * time.Second
)

// advances remembers, for each supervisor that recovers states, when the number of bytes that it has handled last changed. States queue
// for the same disks and connections, so one that waits for another has not stalled.
type advances map[replica.Peer]advance

type advance struct {
	done int64
	at   time.Time
}

// next returns the advances after a reading. It forgets the supervisors that recover nothing any more.
func (a advances) next(done map[replica.Peer]int64, now time.Time) advances {
	next := advances{}
	for primary, bytes := range done {
		last, known := a[primary]
		if !known || last.done != bytes {
			last = advance{done: bytes, at: now}
		}
		next[primary] = last
	}
	return next
}

// stalled returns, by component, the supervisors whose recoveries stand still.
func (a advances) stalled(recovering map[replica.Peer][]stateapi.Name, now time.Time) map[stateapi.Name][]string {
	stalled := map[stateapi.Name][]string{}
	for _, primary := range slices.Sorted(maps.Keys(a)) {
		if now.Sub(a[primary].at) < stalledAfter {
			continue
		}
		for _, name := range recovering[primary] {
			component := withoutTask(name)
			stalled[component] = slices.Compact(append(stalled[component], string(primary)))
		}
	}
	return stalled
}

// recoveryProgress describes the recoveries of each component. The keys of its maps have no task.
type recoveryProgress struct {
	texts   map[stateapi.Name]string
	stalled map[stateapi.Name][]string
	// fromDisk is the result of diskLoads.states.
	fromDisk map[stateapi.Name][]problems.State
}

// recovering returns the states that are being recovered and that keep accepts, by their new primary.
func (s *recordSet) recovering(keep func(*knownRecord) bool) map[replica.Peer][]stateapi.Name {
	all := map[replica.Peer][]stateapi.Name{}
	for name, k := range s.records {
		if c := k.Config; c.Owner != "" && (!c.Opened || k.Fetch != "") && keep(k) {
			all[c.Owner] = append(all[c.Owner], name)
		}
	}
	return all
}

// followRecoveries reads the inventories of the supervisors that are recovering states, until ctx ends.
func (rc *Controller) followRecoveries(ctx context.Context) {
	var seen advances
	var fromDisk diskLoads
	for clock.Wait(ctx, progressPause) == nil {
		var all []statestore.StateWork
		done := map[replica.Peer]int64{}
		current := rc.currentSnapshot()
		for primary, names := range current.recovering {
			inventory, err := rc.States.Inventory(ctx, string(primary))
			if err != nil {
				continue // The problem is shown without its progress, and the reconciliation logs a failing cluster state.
			}
			if len(current.unhindered[primary]) > 0 {
				done[primary] = bytesDone(inventory.Work)
			}
			all = append(all, slices.DeleteFunc(inventory.Work, func(w statestore.StateWork) bool { return !slices.Contains(names, w.State) })...)
		}
		seen = seen.next(done, rc.Now())
		fromDisk = rc.nextDiskLoads(ctx, fromDisk)
		rc.progress.Store(&recoveryProgress{texts: describeWork(all), stalled: seen.stalled(current.unhindered, rc.Now()), fromDisk: fromDisk.states()})
		rc.checkMarks()
		rc.followMigration(ctx, rc.Migration.Current())
	}
}

func bytesDone(all []statestore.StateWork) (bytes int64) {
	for _, w := range all {
		bytes += w.Done
	}
	return bytes
}

// followMigration notes how much the targets of a migration have copied. m may be nil.
func (rc *Controller) followMigration(ctx context.Context, m *model.Migration) {
	if m == nil {
		return
	}
	var copied int64
	for _, target := range m.Targets() {
		inventory, err := rc.States.Inventory(ctx, target)
		if err != nil {
			return // The reconciliation logs a failing cluster state.
		}
		for _, w := range inventory.Work {
			if m.TargetOf(&stateapi.Definition{Name: w.State}) != "" {
				copied += w.Done
			}
		}
	}
	m.Copied.Store(copied)
}

// describeWork adds up the work of each component's tasks by phase.
func describeWork(all []statestore.StateWork) map[stateapi.Name]string {
	sums := map[stateapi.Name]map[stateapi.Phase]statestore.StateWork{}
	for _, w := range all {
		component := withoutTask(w.State)
		if sums[component] == nil {
			sums[component] = map[stateapi.Phase]statestore.StateWork{}
		}
		sum := sums[component][w.Phase]
		sum.Done += w.Done
		sum.Total += w.Total
		sums[component][w.Phase] = sum
	}
	progress := map[stateapi.Name]string{}
	for component, phases := range sums {
		var texts []string
		for _, phase := range slices.Sorted(maps.Keys(phases)) {
			texts = append(texts, termtext.BytesOf(phases[phase].Done, phases[phase].Total)+" "+string(phase))
		}
		progress[component] = strings.Join(texts, ", ")
	}
	return progress
}

// withProgress returns the degraded states of a topology with the progress of their recoveries.
func (rc *Controller) withProgress(topology stateapi.Name, states []problems.State) []problems.State {
	progress := rc.progress.Load()
	if progress == nil {
		return states
	}
	states = slices.Clone(states)
	for i := range states {
		component := topology
		component.Component = states[i].Component
		states[i].Progress = progress.texts[component]
		states[i].Stalled = progress.stalled[component]
	}
	return states
}
