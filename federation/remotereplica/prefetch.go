// SPDX-License-Identifier: Apache-2.0

// This file fills the states of arriving tasks while their workers are still starting. It only saves time, because opening a
// state would do the same work.

package remotereplica

import (
	"context"
	"errors"
	"maps"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
)

// taskEpoch identifies one placement epoch of a task, by its multisite.Record.Stamp.
type taskEpoch struct {
	stamp string
	task  int32
}

// prefetch starts to fill the states of the tasks that have moved to this supervisor, once for each placement epoch. before is
// its previous result. It returns the tasks that it has handled, and whether others have no supervisor yet.
func (c *Replicator) prefetch(ctx context.Context, before map[taskEpoch]bool) (handled map[taskEpoch]bool, more bool) {
	c.mu.Lock()
	records := maps.Clone(c.records)
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	handled = map[taskEpoch]bool{}
	for _, s := range records {
		var a *storm.Assignment
		for task, came := range s.Plan.Placement.Came {
			t := taskEpoch{s.Stamp(task), task}
			handled[t] = before[t] || len(came.States) == 0
			if handled[t] {
				continue
			}
			component, _ := s.Plan.Holder(task, came.States[0])
			if s.Plan.Placement.SiteOf(component, task) != c.site {
				continue
			}
			if a == nil {
				a, _ = c.cluster.Assignment(ctx, s.ID) // the next poll tries again
			}
			node := nodeOf(a, task)
			handled[t] = node != ""
			more = more || node == ""
			if node == string(c.self) {
				c.mu.Lock()
				c.start(func(ctx context.Context) { c.prefetchTask(ctx, s, component, task) })
				c.mu.Unlock()
			}
		}
	}
	return handled, more
}

// nodeOf returns the supervisor of a task, or "" if it has none in this site.
func nodeOf(a *storm.Assignment, task int32) string {
	if a == nil {
		return ""
	}
	for e, at := range a.ExecutorNodePort {
		if at != nil && e[0] <= int64(task) && int64(task) <= e[1] && !multisite.IsSiteNode(at.Node) {
			return at.Node
		}
	}
	return ""
}

// prefetchTask fills each state of a task for which the site's Store has a replica.
func (c *Replicator) prefetchTask(ctx context.Context, s multisite.Record, component multisite.Component, task int32) {
	ctx, cancel := context.WithTimeout(ctx, frameTimeout)
	defer cancel()
	came := s.Plan.Placement.Came[task]
	for _, state := range came.States {
		h, err := c.probe(ctx, s.Host, Hello{Topology: s.ID, Task: task, State: state, Tenure: came.Version})
		if err != nil {
			return
		}
		if h.Hello.Shards == 0 {
			continue
		}
		def := stateapi.Definition{
			Topology: s.Name, Owner: s.Owner, Component: state, Task: task - component.First,
			Tasks: int32(component.Tasks()), Shards: h.Hello.Shards, Encoder: h.Hello.Encoder,
		}
		for {
			_, err := c.Ready(ctx, def)
			if !errors.Is(err, stateapi.ErrNotReady) || clock.Wait(ctx, maxRetryPause/10) != nil {
				break
			}
		}
	}
}
