// SPDX-License-Identifier: Apache-2.0

// This file reports to the cluster state which keyed states this machine has.

package statehost

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// reportInterval is the pause between two polls of the store. A report that differs from the last one only in sizes and
	// commit times is written at most once in sizeReportInterval.
	reportInterval     = 2 * time.Second
	sizeReportInterval = time.Minute
)

// reportStates keeps this supervisor's report up to date until ctx ends. "gust state ls" shows the reports, and Nimbus checks
// the task counts of a submit against them.
func (h *Host) reportStates(ctx context.Context, node string, store *shard.Store) {
	failures := failurelog.New(h.log, "keyed states cannot be reported", "keyed states are reported again")
	var last statestore.Inventory
	var at time.Time
	var seen commits
	for {
		all := store.Namespaces()
		seen = seen.update(all, time.Now())
		report := statestore.Inventory{Host: h.cfg.Hostname, Components: summarize(all, seen)}
		report.Work = recoveryWork(store.Works())
		addLabels(ctx, store, all, report.Components, last.Components)
		if at.IsZero() || !sameStates(last, report) || time.Since(at) > sizeReportInterval && !reflect.DeepEqual(last, report) {
			calling, cancel := context.WithTimeout(ctx, callTimeout)
			err := h.cluster.SetStateReport(calling, node, report)
			cancel()
			if ctx.Err() != nil {
				return
			}
			failures.Report(err)
			if err == nil {
				last, at = report, time.Now()
			}
		}
		h.warnOfFreshStates(ctx, node)
		h.expireTransfers(ctx, store)
		if clock.Wait(ctx, reportInterval) != nil {
			return
		}
	}
}

// recoveryWork picks the work that Nimbus shows as the progress of a recovery.
func recoveryWork(all []shard.Progress) (picked []statestore.StateWork) {
	for _, p := range all {
		shown := p.Phase == stateapi.PhaseFetching || p.Phase == stateapi.PhaseSaving || p.Phase == stateapi.PhaseLoading
		if shown && p.Done > 0 && p.Name != (stateapi.Name{}) {
			picked = append(picked, statestore.StateWork{State: p.Name, Phase: p.Phase, Done: p.Done, Total: p.Total})
		}
	}
	return picked
}

// commits maps the id of each state to its last commit. The store does not record when a commit happened, so its time is
// that of the poll that found it.
type commits map[uint64]commit

type commit struct {
	number uint64
	found  int64 // milliseconds since 1970; 0 for one that was there at the first poll
}

func (old commits) update(all []shard.Info, now time.Time) commits {
	next := make(commits, len(all))
	for i := range all {
		c, known := old[all[i].NamespaceID]
		if known && c.number != all[i].Commit {
			c.found = now.UnixMilli()
		}
		c.number = all[i].Commit
		next[all[i].NamespaceID] = c
	}
	return next
}

// summarize adds up the states of each component.
func summarize(all []shard.Info, seen commits) []statestore.StateComponent {
	type key struct {
		topology, owner, component string
		tasks                      int32
	}
	byKey := map[key]*statestore.StateComponent{}
	for i := range all {
		n := &all[i]
		h := key{n.Topology, n.Owner, n.Component, n.Tasks}
		c := byKey[h]
		if c == nil {
			c = &statestore.StateComponent{Topology: n.Topology, Owner: n.Owner, Component: n.Component, Tasks: n.Tasks}
			byKey[h] = c
		}
		c.Here = append(c.Here, n.Task)
		c.Entries += n.Entries
		c.Bytes += n.Bytes
		c.Opened = max(c.Opened, n.Opened.UnixMilli())
		c.Committed = max(c.Committed, seen[n.NamespaceID].found)
	}
	lines := make([]statestore.StateComponent, 0, len(byKey))
	for _, c := range byKey {
		slices.Sort(c.Here)
		lines = append(lines, *c)
	}
	slices.SortFunc(lines, func(a, b statestore.StateComponent) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Component, b.Component),
			cmp.Compare(a.Tasks, b.Tasks))
	})
	return lines
}

// sameStates reports whether two reports differ at most in sizes and in the time of the last commit.
func sameStates(a, b statestore.Inventory) bool {
	return slices.Equal(a.Work, b.Work) && slices.EqualFunc(a.Components, b.Components, func(x, y statestore.StateComponent) bool {
		return x.Topology == y.Topology && x.Owner == y.Owner && x.Component == y.Component && x.Tasks == y.Tasks && x.Opened == y.Opened &&
			slices.Equal(x.Here, y.Here) && (x.Committed == 0) == (y.Committed == 0) && x.Label == y.Label
	})
}

// warnOfFreshStates logs the states that have started empty here although another supervisor reports that it has them.
func (h *Host) warnOfFreshStates(ctx context.Context, node string) {
	fresh := h.takeFresh()
	if len(fresh) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	reports, err := h.cluster.StateReports(ctx)
	if err != nil {
		h.log.Warn("cannot check whether other supervisors have the states that started empty here", zap.Error(err))
		return
	}
	delete(reports, node)
	for other, report := range reports {
		for _, c := range report.Components {
			if there := startedEmpty(fresh, c); len(there) > 0 {
				h.log.Warn("states start empty here, although another supervisor has reported data of the same tasks",
					zap.String("topology", c.Topology), zap.String("component_id", c.Component), zap.Int32s("tasks", there),
					zap.String("node", other), zap.String("host", report.Host))
			}
		}
	}
}

// startedEmpty returns the tasks in fresh whose state is also in a line of another supervisor's report.
func startedEmpty(fresh []stateapi.Definition, c statestore.StateComponent) []int32 {
	var tasks []int32
	for _, d := range fresh {
		if d.Topology == c.Topology && d.Owner == c.Owner && d.Component == c.Component && slices.Contains(c.Here, d.Task) {
			tasks = append(tasks, d.Task)
		}
	}
	return tasks
}
