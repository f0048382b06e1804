// SPDX-License-Identifier: Apache-2.0

// Step 6: the kinds of trouble that a new version can have, and what follows from the verdict on it (verdict.go).

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	healthPoll = 100 * time.Millisecond
	// These are the defaults of gust.update.healthy.secs and gust.update.deadline.secs.
	healthySecs  = 10
	deadlineSecs = 120
	// manyFailures is the number of failed tuples from which a version that completes none has failed before its deadline.
	manyFailures = 100
	// manyRollbacks is the same for the rollbacks of a dataflow. The loss of a machine causes fewer.
	manyRollbacks = 5
	// errorMemory is how long an error counts against a component that has done no work, and a death against a site part. It is
	// above the longest pause between two restarts.
	errorMemory = 40 * time.Second
	// revertWithin is how long an automatic rollback is tried while something is in its way that usually passes.
	revertWithin = 2 * time.Minute
)

// judge looks at the running version once, and acts on the verdict.
func (d *driver) judge(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, err error) {
	d.idle = false
	if t.Base.Status == storm.TopologyStatus_KILLED {
		return "it has been killed", nil
	}
	if why := v.Current().Unconverted; why != "" {
		return d.fail(ctx, t, v, why)
	}
	if len(d.scattered(ctx, t)) > 0 && !hasFailedToRehash(v) {
		return "", d.settle(ctx, t, v, update.Running, "its tuples wait for a further version, with which Nimbus moves keyed state that is grouped by an enum")
	}
	l := d.limitsOf(t)
	e, err := d.observe(ctx, t, v.Current(), l)
	if err != nil {
		return "", err
	}
	result := decide(e, l)
	switch result.status {
	case update.Running:
		return "", d.settle(ctx, t, v, update.Running, result.why)
	case update.Failed:
		if result.unexplained {
			result.why += d.reportedCause(ctx, t)
		}
		return d.fail(ctx, t, v, result.why)
	default:
		d.idle = result.idle
		return result.why, nil
	}
}

// workTrouble looks at the tuples and the errors of this site's components.
func (d *driver) workTrouble(ctx context.Context, t *model.Topology, now *stats.Topology) (trouble, error) {
	found, err := d.idleErrors(ctx, t, now)
	return worse(found, tupleTrouble(spoutTotals(t, now, stats.AllTime))), err
}

// workerTrouble looks at the workers and their child processes. A single death counts for the time of window.
func (d *driver) workerTrouble(t *model.Topology, now *stats.Topology, window time.Duration) (found trouble) {
	if !t.Readable() {
		return trouble{why: "its blobs are not readable"}
	}
	if missing := len(t.Executors) - len(t.LocalSlots()); missing > 0 {
		found.why = fmt.Sprintf("%d of its executors have no slot", missing)
	}
	var silent, restarted []string
	reports := map[model.Slot]*stats.Worker{}
	for _, w := range now.Workers {
		reports[slotOf(w)] = w
	}
	workers := model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))
	for _, slot := range slices.SortedFunc(maps.Keys(workers), func(a, b model.Slot) int { return model.CompareExecutors(workers[a][0], workers[b][0]) }) {
		host, deaths, first := t.Assignment.NodeHost[slot.Node], d.Detector.DeathsOf(t.ID, slot, d.Now()), workers[slot][0]
		history := d.trial.followSlot(slot, t.PlacedAt[first], deaths)
		switch n := len(deaths.Times); {
		case n > 0 && d.Now().Sub(deaths.Times[n-1]) < window:
			found = worse(found, workerDeath(host, slot.Port, deaths))
		case deaths.Obstacle != "":
			found = worse(found, trouble{why: fmt.Sprintf("its worker on %s:%d cannot start: %s", host, slot.Port, deaths.Obstacle)})
		case !d.Detector.HeardSince(t.ID, first, history.began()) || !d.Detector.AcceptsWork(slot.Node, d.Now()):
			silent = append(silent, host)
		case history.outdates(reports[slot]):
			restarted = append(restarted, host)
		}
	}
	found = worse(found, componentTrouble(now))
	if len(silent) > 0 {
		found = worse(found, trouble{why: "no heartbeat has come from its workers on " + listOf(silent)})
	}
	if len(restarted) > 0 {
		found = worse(found, trouble{why: "its workers on " + listOf(restarted) + " have not reported since their restart"})
	}
	return found
}

// idleErrors finds a component on a Go worker that reports errors and has done no work. One that is linked in restarts without its worker.
func (d *driver) idleErrors(ctx context.Context, t *model.Topology, now *stats.Topology) (found trouble, _ error) {
	faulty, err := d.Store.Faulty(ctx, t.ID)
	if err != nil && !apierr.Damaged(ctx, err) {
		return found, err
	}
	components := now.Components(stats.AllTime, false)
	for _, id := range slices.Sorted(maps.Keys(faulty)) {
		if c := components[id]; t.Code.Conf.Map(config.GustTopologyEngines)[id] == nil || c != nil && c.Emitted+c.Acked > 0 {
			continue
		}
		reported, err := d.Store.Errors(ctx, t.ID, id)
		if err != nil && !apierr.Damaged(ctx, err) {
			return found, err
		}
		if len(reported) > 0 && d.Now().Sub(time.Unix(int64(reported[0].ErrorTimeSecs), 0)) < errorMemory {
			why := fmt.Sprintf("%s has done no work, and reports: %s", id, rootcause.Abridged(rootcause.Of(reported[0].Error), monitor.LongestWhy))
			found = worse(found, trouble{why: why, fatal: len(reported) >= monitor.CrashLoop})
		}
	}
	return found, nil
}

// reportedCause continues the reason for an unexplained failure with the last error of a component. An exception ends a Java worker,
// and an operator's error makes a dataflow roll back.
func (d *driver) reportedCause(ctx context.Context, t *model.Topology) string {
	faulty, _ := d.Store.Faulty(ctx, t.ID) // The rollback must not wait for an explanation.
	for _, id := range slices.Sorted(maps.Keys(faulty)) {
		if strings.HasPrefix(id, kafkaspout.FlagPrefix) {
			continue
		}
		reported, _ := d.Store.Errors(ctx, t.ID, id)
		reported = slices.DeleteFunc(reported, func(e *storm.ErrorInfo) bool {
			_, isSource := kafkaspout.ParseSource(e.Error)
			_, isFastPath := fieldstate.ParseFastPathNotice(e.Error)
			return isSource || isFastPath
		})
		if len(reported) > 0 {
			return fmt.Sprintf("; %s reports: %s", id, rootcause.Abridged(rootcause.Of(reported[0].Error), monitor.LongestWhy))
		}
	}
	return ""
}

// tupleTrouble looks at the spouts' totals since the start.
func tupleTrouble(spouts stats.Sum) trouble {
	if spouts.Failed <= spouts.Acked {
		return trouble{}
	}
	return trouble{why: "more of its tuples fail than complete", fatal: spouts.Acked == 0 && spouts.Failed >= manyFailures}
}

// settle stores the verdict on the running version.
func (d *driver) settle(ctx context.Context, t *model.Topology, v *model.Versions, status update.Status, why string) (err error) {
	keepsCopies := slices.ContainsFunc(v.List, func(x model.Version) bool { return len(x.Prior) > 0 })
	defer func() {
		if err == nil && status == update.Running && keepsCopies {
			d.removePrior(ctx, t)
		}
	}()
	return d.change(t.ID, v, func(*model.Topology) error {
		next := v.Clone()
		x := next.Current()
		x.Status, x.Why = status, why
		if err := d.save(ctx, d.Store.Batch(), next); err != nil {
			return err
		}
		switch {
		case status == update.Failed:
			d.addEvent(cluster.VersionFailed, t.ID, fmt.Sprintf("version %d: %s", x.Number, why))
		case x.Restores > 0:
			d.addEvent(cluster.TopologyRolledBack, t.ID, describe(x)+", is healthy")
		default:
			d.addEvent(cluster.TopologyUpdated, t.ID, describe(x)+", is healthy")
		}
		return nil
	})
}

// fail begins the rollback of a version that has failed, or records why there is none.
func (d *driver) fail(ctx context.Context, t *model.Topology, v *model.Versions, why string) (waiting string, err error) {
	kept := d.whyKept(t, v)
	if kept == "" {
		_, err = d.rollBack(ctx, t, v, previousOf(v), order{kind: update.Reverted, by: "nimbus", failure: why, fallback: d.fallback})
		if err == nil || errors.Is(err, errChanged) || errors.Is(err, cluster.ErrOutcomeUnknown) || !d.Leader.Ready() {
			return why, cmp.Or(ctx.Err(), err)
		}
		_, unreachable := errors.AsType[unreachableError](err)
		passes := unreachable || t.Base.Status == storm.TopologyStatus_REBALANCING || extension.CodeOf(err) == extension.Unavailable
		if kept = reasonOf(err); passes && d.lasted("rollback", true) < revertWithin {
			return why + "; the rollback has to wait, because " + kept, nil
		}
	}
	return "", d.settle(ctx, t, v, update.Failed, why+"; it is not rolled back, because "+kept)
}

// whyKept returns why the running version would not be rolled back if it failed, or "".
func (c *Controller) whyKept(t *model.Topology, v *model.Versions) string {
	switch x := v.Current(); {
	case x.Kind == update.Reverted, x.Kind == update.Restored && !t.Held: // A held version has never started, and has changed nothing.
		return "it is a rollback itself"
	case !t.Held && !t.Code.Conf.Bool(config.GustUpdateRollback, c.cfg.Conf.Bool(config.GustUpdateRollback, true)):
		return config.GustUpdateRollback + " is false"
	case len(x.Discards) > 0 && (!t.Held || t.MultiSite != nil): // Members start while the home is held.
		return "it has deleted the keyed state of " + strings.Join(x.Discards, ", ")
	case previousOf(v).Status == update.Failed:
		return "the previous version had failed too"
	}
	return ""
}

func previousOf(v *model.Versions) *model.Version { return &v.List[max(0, len(v.List)-2)] }
