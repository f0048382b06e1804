// SPDX-License-Identifier: Apache-2.0

// The policy that migrates executors away from slow machines.

package migration

import (
	"context"
	"maps"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/straggler"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// betweenMigrations is the minimum time between two automatic migrations, so that each is chosen with the last one's effect known.
	betweenMigrations = time.Minute
	// slowFor is how long a machine counts as slow after its last straggler. An emptied machine has no stragglers, but is still slow.
	slowFor = 10 * time.Minute
	// lastCommitWait bounds how long keyed states stay behind for the last commit of a bolt that leaves a Go worker.
	lastCommitWait = 2 * time.Second
)

// noteSlow records the supervisors whose machines cause stragglers. Only the goroutine of Run calls it.
func (mg *Migrator) noteSlow(found []straggler.Straggler, now time.Time) {
	slow := map[string]time.Time{}
	if old := mg.slow.Load(); old != nil {
		maps.Copy(slow, *old)
	}
	maps.DeleteFunc(slow, func(_ string, seen time.Time) bool { return now.Sub(seen) >= slowFor })
	for _, s := range found {
		if s.Cause == straggler.SlowMachine {
			slow[s.Supervisor] = now
		}
	}
	mg.slow.Store(&slow)
}

// IsSlow reports whether a supervisor's machine has recently caused a straggler.
func (mg *Migrator) IsSlow(node string) bool {
	slow := mg.slow.Load()
	return slow != nil && !(*slow)[node].IsZero()
}

// isLastChoice reports whether a supervisor is slow, sick or blacklisted. A sick one may be refused as the target of keyed state.
func (mg *Migrator) isLastChoice(node string) bool {
	return mg.IsSlow(node) || mg.Model.Restrictions()[node] != 0 || mg.Model.IsBlacklisted(node)
}

// migrateStraggler migrates the first executor that is on a slow machine and has somewhere to go. It reports whether it made an
// attempt.
func (mg *Migrator) migrateStraggler(ctx context.Context, found []straggler.Straggler) (bool, error) {
	for _, s := range found {
		t := mg.Model.ByID(s.Topology)
		if s.Cause != straggler.SlowMachine || t == nil || !t.Readable() || t.Base.Status != storm.TopologyStatus_ACTIVE {
			continue
		}
		if policy, _ := config.ParseStragglerPolicy(t.Code.Conf[config.GustStragglerPolicy]); policy != config.MoveStragglers {
			continue
		}
		id := storm.ExecutorID{int64(s.First), int64(s.Last)}
		m, err := mg.planner().planWithRoom(t, id, mg.candidates(""))
		if err != nil || m.from != (model.Slot{Node: s.Supervisor, Port: s.Port}) {
			continue // It has nowhere to go, or has moved since it wrote these statistics.
		}
		m.why = "their machine is slow"
		return true, mg.migrate(ctx, m)
	}
	return false, nil
}

// candidates returns the ports of the supervisors that accept work and have this id or host. If name is "", it returns those of all
// that accept work and are neither slow nor sick.
func (mg *Migrator) candidates(name string) map[string][]int64 {
	open, now := map[string][]int64{}, mg.Now()
	for node, info := range mg.Model.Supervisors() {
		meant := name == node || name == info.Hostname
		if name == "" {
			meant = !mg.isLastChoice(node)
		}
		if meant && mg.Detector.AcceptsWork(node, now) && !mg.Model.IsBlacklisted(node) && !mg.Model.IsDrained(node) {
			open[node] = info.Meta
		}
	}
	return open
}
