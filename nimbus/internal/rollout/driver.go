// SPDX-License-Identifier: Apache-2.0

// Steps 2, 4 and 5, and the goroutine that takes one topology through all steps.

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

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// quickPoll is the time between two steps while the topology pauses, slowPoll the same otherwise, and retryPause that after an error.
	quickPoll  = 5 * time.Millisecond
	slowPoll   = 100 * time.Millisecond
	retryPause = time.Second
	// replanEvery is how often the placement is computed again during the preparation.
	replanEvery = 2 * time.Second
	// prepareWithin limits the preparation. warmWithin limits the wait for standby JVMs, which only shorten the pause. An automatic
	// rollback does not wait for them, because its pause has already begun.
	prepareWithin = 30 * time.Minute
	warmWithin    = 30 * time.Second
	// silenceFor is how long a supervisor may fail to answer.
	silenceFor = 30 * time.Second
	// maxFailures is how often it may fail to fetch the files while this Nimbus watches. Earlier attempts may have failed for want of a leader.
	maxFailures = 2
)

// driver takes the versions of one topology through their steps. All of it can be rebuilt from the cluster state.
type driver struct {
	*Controller
	links links
	// fallback is nil unless the previous version is being kept ready.
	fallback *fallback
	stage
}

// stage is what a driver knows about one version with one status.
type stage struct {
	id     string
	status update.Status
	began  time.Time
	// since holds from when each condition that has a time limit has held without interruption.
	since map[string]time.Time
	// idle is that of the last verdict.
	idle bool

	// next is the pending version with the placement that was computed at planned.
	next    *model.Topology
	planned time.Time
	drain   *drain
	// rollbacks is the highest count of a dataflow's rollbacks that the health check has seen.
	rollbacks int64
	trial     trial
}

// lasted returns for how long a condition has held, given whether it holds now.
func (d *driver) lasted(condition string, holds bool) time.Duration {
	if !holds {
		delete(d.since, condition)
		return 0
	}
	now := d.Now()
	d.since[condition] = cmp.Or(d.since[condition], now)
	return now.Sub(d.since[condition])
}

// drive runs the steps for a topology until none is due or this Nimbus no longer leads.
func (c *Controller) drive(ctx context.Context, name string) {
	d, term := &driver{Controller: c, links: links{byNode: map[string]*link{}}}, c.Model.Term()
	defer func() {
		d.tell(ctx, nil)
		d.endFallback(ctx)
		c.mu.Lock()
		delete(c.driven, name)
		c.mu.Unlock()
		c.Wake() // Another update may have been accepted meanwhile.
		d.links.running.Wait()
	}()
	for ctx.Err() == nil && c.Leader.Ready() && c.Model.Term() == term {
		t, v := c.Model.WithVersions(name)
		x := inProgress(v)
		if x == nil {
			return
		}
		if d.id != x.ID {
			if ready := d.fallback.stored(); ready == nil || ready.ID != x.ID {
				d.tell(ctx, nil)
			}
			d.endFallback(ctx)
		}
		if d.id != x.ID || d.status != x.Status {
			d.stage = stage{id: x.ID, status: x.Status, began: c.Now(), since: map[string]time.Time{}}
		}
		waiting, pause, err := d.step(ctx, t, v)
		if err != nil && !errors.Is(err, errChanged) {
			if waiting, pause = err.Error(), retryPause; ctx.Err() == nil {
				c.Log.Warn("a step of an update has failed; retrying", zap.String("topology_id", x.ID), zap.Error(err))
			}
		}
		d.report(name, x.ID, waiting)
		_ = clock.Wait(ctx, pause) // the loop checks the context
	}
}

// report notes what the version with an id is waiting for.
func (d *driver) report(name, id, waiting string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.driven[name] = progress{id: id, waiting: waiting, idle: d.idle}
}

// step does what is due. It returns what the version is waiting for, and when to call it again.
func (d *driver) step(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, pause time.Duration, err error) {
	switch d.status {
	case update.Preparing:
		return d.approach(ctx, t, v)
	case update.Stopping:
		waiting, err = d.awaitStop(ctx, t, v)
		return waiting, quickPoll, err
	default:
		d.keepReady(ctx, t, v)
		waiting, err = d.judge(ctx, t, v)
		if err == nil && d.Model.VersionsOf(t) != v {
			return waiting, 0, nil // A rollback may be due.
		}
		return waiting, healthPoll, err
	}
}

// approach is steps 2 to 4.
func (d *driver) approach(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, pause time.Duration, err error) {
	if d.drain == nil {
		if waiting, err = d.prepare(ctx, t, v); err != nil {
			return "", 0, d.giveUp(ctx, t, v, err)
		} else if waiting != "" {
			return waiting, slowPoll, nil
		}
		if err = stepsOf(t).beginDrain(ctx, d, t, v); err != nil {
			d.drain = nil
		}
		return "", 0, err // The next step reads t again, which the drain has changed.
	}
	if waiting, err = d.awaitDrain(ctx, t); waiting != "" || err != nil {
		return waiting, 4 * quickPoll, err
	}
	if waiting, err = stepsOf(t).switchOver(ctx, d, t, v); waiting != "" {
		return waiting, slowPoll, nil
	}
	return "", 0, err
}

// giveUp abandons the pending version for a reason, unless that is only the end of this leadership.
func (d *driver) giveUp(ctx context.Context, t *model.Topology, v *model.Versions, reason error) error {
	if ctx.Err() != nil || !d.Leader.Ready() || errors.Is(reason, errChanged) {
		return reason
	}
	return d.abandon(ctx, t.ID, v, reasonOf(reason))
}

// abandon gives up the pending version of a history. It reactivates the topology first, so that a crash cannot leave it deactivated.
func (c *Controller) abandon(ctx context.Context, id string, v *model.Versions, why string) error {
	if err := c.resumeMembers(ctx, id); err != nil {
		return err
	}
	return c.change(id, v, func(t *model.Topology) error {
		if cluster.IsDraining(t.Base) {
			base := *t.Base
			base.Status, base.PrevStatus = storm.TopologyStatus_ACTIVE, nil
			if err := c.Scheduling.WriteBase(ctx, id, &base); err != nil {
				return err
			}
		}
		next := v.Clone()
		next.Next = &model.Version{Version: v.Next.Version}
		next.Next.Status, next.Next.Why = update.Abandoned, why
		if err := c.save(ctx, c.Store.Batch(), next); err != nil {
			return err
		}
		c.addEvent(cluster.UpdateGivenUp, id, fmt.Sprintf("version %d: %s", v.Next.Number, why))
		return nil
	})
}

// patienceOf returns how long a pending version waits for a supervisor. An automatic rollback waits longer, because giving it up would leave
// a version that has failed.
func patienceOf(x *model.Version) time.Duration {
	if x.Kind == update.Reverted {
		return prepareWithin
	}
	return silenceFor
}

// prepare is step 2. It returns "" when the supervisors are ready, and an error if they will not be.
func (d *driver) prepare(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, err error) {
	if err := checkStatus(t); err != nil {
		return "", err
	}
	if d.Now().Sub(d.began) > prepareWithin {
		return "", fmt.Errorf("the supervisors are not ready after %v", prepareWithin)
	}
	if d.Now().Sub(d.planned) > replanEvery {
		err := d.plan(ctx, t, v)
		_, unreachable := errors.AsType[unreachableError](err) // The scheduler may yet move the workers away from there.
		if d.lasted("unreachable", unreachable) < patienceOf(v.Next) && unreachable {
			return err.Error(), nil
		} else if err != nil {
			return "", err
		}
	}
	staging, err := d.awaitStaging(ctx, t, v)
	if err != nil {
		return "", err
	}
	var fetching, warming []string
	for node, l := range d.links.byNode {
		a, host := l.answer(), d.Model.HostOf(node)
		if a.Obstacle != "" && a.Failures-a.inherited >= maxFailures {
			return "", fmt.Errorf("it cannot start on %s: %s", host, a.Obstacle)
		}
		if d.lasted("silence of "+node, a.err != nil) > patienceOf(v.Next) {
			return "", fmt.Errorf("the supervisor on %s does not answer: %w", host, a.err)
		}
		if a.Fetching || !a.received {
			fetching = append(fetching, host)
		} else if a.Warming {
			warming = append(warming, host)
		}
	}
	if len(fetching) > 0 {
		return "fetching its files and dependencies on " + listOf(fetching), nil
	}
	if len(warming) > 0 && d.lasted("warming", true) < warmWithin && !cluster.IsDraining(t.Base) && v.Next.Kind != update.Reverted {
		return "starting its JVMs on " + listOf(warming), nil
	}
	return staging, nil
}

// plan places the pending version, and tells the supervisors.
func (d *driver) plan(ctx context.Context, t *model.Topology, v *model.Versions) error {
	if d.next == nil {
		code, err := d.readCode(ctx, v.Next)
		if err != nil {
			return err
		}
		record, err := stepsOf(t).planSites(d.Controller, t, v.Next.ID, code)
		if err != nil {
			return err
		}
		d.next = &model.Topology{ID: v.Next.ID, MultiSite: record, Base: &storm.StormBase{
			Name: t.Name(), NumWorkers: v.Next.Workers, ComponentExecutors: v.Next.Executors, Owner: t.Base.Owner, Principal: t.Base.Principal,
			ComponentDebug: map[string]*storm.DebugOptions{}, LaunchTimeSecs: t.Base.LaunchTimeSecs,
		}}
		if code.Conf.Has(config.TopologyVersion) {
			d.next.Base.TopologyVersion = new(code.Conf.String(config.TopologyVersion, ""))
		}
		d.next.SetCode(code)
	}
	return d.change(t.ID, v, func(t *model.Topology) error {
		a, err := d.place(ctx, t, d.next)
		if err == nil {
			d.planned = d.Now()
			d.tell(ctx, preparations(d.next.ID, a, nodesOf(t.Assignment), ""))
		}
		return err
	})
}

// preparations returns the request for each supervisor of the assignment a, which may be nil, and of the previous version. previous is the
// id of that version once it has been removed.
func preparations(id string, a *storm.Assignment, former []string, previous string) map[string]*update.Preparation {
	requests := map[string]*update.Preparation{}
	for _, node := range slices.Concat(former, nodesOf(a)) {
		requests[node] = &update.Preparation{Topology: id, Previous: previous, Workers: map[int]*storm.LocalAssignment{}}
	}
	if a == nil {
		return requests
	}
	executors := model.ExecutorsBySlot(model.SlotsByExecutor(a))
	for info, resources := range a.WorkerResources {
		slot, w := model.SlotOf(info), &storm.LocalAssignment{TopologyID: id, Owner: a.Owner, Resources: resources}
		for _, e := range executors[slot] {
			w.Executors = append(w.Executors, &storm.ExecutorInfo{TaskStart: int32(e[0]), TaskEnd: int32(e[1])})
		}
		if r := requests[slot.Node]; r != nil {
			r.Workers[int(slot.Port)] = w
		}
	}
	return requests
}

// trySwitch is step 4. complete finishes the next version before it is placed. reason is why that version must be given up.
func (d *driver) trySwitch(ctx context.Context, t *model.Topology, v *model.Versions, complete func(t, next *model.Topology) error) (reason, err error) {
	err = d.change(t.ID, v, func(t *model.Topology) (err error) {
		next, base := *d.next, *d.next.Base
		next.Base, base.Status, base.LaunchTimeSecs = &base, storm.TopologyStatus_ACTIVE, new(int32(d.Now().Unix()))
		deactivated := t.Base.Status == storm.TopologyStatus_INACTIVE && !cluster.IsDraining(t.Base)
		if v.Next.Inactive || deactivated {
			base.Status = storm.TopologyStatus_INACTIVE
		}
		reason = cmp.Or(checkStatus(t), complete(t, &next))
		if reason == nil {
			next.Assignment, reason = d.place(ctx, t, &next)
		}
		if _, unreachable := errors.AsType[unreachableError](reason); unreachable && v.Next.Kind == update.Reverted {
			err = reason
			reason = nil // The scheduler may yet move the workers away from there.
			return err
		}
		if reason != nil {
			return nil //nolint:nilerr // the version is given up by endSwitch, outside the lock
		}
		next.FullAssignment = next.WithOtherSites(next.Assignment)
		history, batch := switched(v, t, d.drain), d.Intake.BatchFor(&next)
		if err := cmp.Or(d.stageCredentials(ctx, batch, t, &next, v.Next), d.Store.RemoveProfileRequests(ctx, t.ID)); err != nil {
			return err
		}
		d.Scheduling.StageSuccessor(ctx, batch, t, &next)
		if err := d.commit(ctx, batch, history); err != nil {
			return err
		}
		d.Scheduling.Succeed(t, &next, history)
		why := fmt.Sprintf("version %d has replaced version %d, which was %s", v.Next.Number, v.Current().Number, t.ID)
		d.addEvent(cluster.VersionSwitched, next.ID, why+d.drain.shortfall())
		d.Intake.Created(&next)
		return nil
	})
	return reason, err
}

// endSwitch acts on the results of trySwitch.
func (d *driver) endSwitch(ctx context.Context, t *model.Topology, v *model.Versions, reason, err error) error {
	if _, refused := errors.AsType[*storm.InvalidTopologyException](err); refused || d.lasted("switch", err != nil) > patienceOf(v.Next) {
		reason = err
	}
	if reason != nil {
		return d.giveUp(ctx, t, v, reason)
	}
	return err
}

// switched returns the history v after its pending version has replaced the topology t.
func switched(v *model.Versions, t *model.Topology, drained *drain) *model.Versions {
	history := v.Clone()
	old, next := history.Current(), history.Next
	old.Workers, old.Executors, old.Blobs = t.Base.NumWorkers, t.Base.ComponentExecutors, model.NamedBlobs(t.Code.Conf, t.Code.User)
	switch old.Status {
	case update.Failed:
	case update.Starting:
		old.Status, old.Why = update.Failed, "it was rolled back before it had become healthy"
		if next.Kind == update.Updated { // Only an idle version can be updated this early.
			old.Status = update.Replaced
			old.Why = "no tuple was seen"
		}
	default:
		old.Status = update.Replaced
	}
	next.Status, next.Awaits, next.Credentials = update.Stopping, nodesOf(t.Assignment), nil
	if drained.unstored {
		next.Changes = append(slices.Clone(next.Changes), unstoredPosition)
	}
	next.EmitsExpected = drained.emitted
	next.AcksExpected = drained.acked
	if old.Status == update.Failed { // Its statistics say nothing about the input.
		next.EmitsExpected = next.EmitsExpected || old.EmitsExpected
		next.AcksExpected = next.AcksExpected || old.AcksExpected
	}
	history.List, history.Next = append(history.List, *next), nil
	history.List = trimmed(history.List)
	return history
}

// stageCredentials gives next the credentials that old has by now, overlaid with those that came with it, and worker tokens of its own.
func (d *driver) stageCredentials(ctx context.Context, batch *cluster.Batch, old, next *model.Topology, x *model.Version) error {
	stored, err := d.Store.Credentials(ctx, old.ID)
	if err != nil {
		return err
	}
	all := map[string]string{}
	if stored != nil {
		maps.Copy(all, workertoken.Without(stored.Creds))
	}
	maps.Copy(all, x.Credentials)
	s := &model.Submission{ID: next.ID, State: next}
	if len(all) > 0 {
		s.Creds = &storm.Credentials{Creds: all}
	}
	return d.Credentials.Stage(ctx, batch, s)
}

// awaitStop is step 5.
func (d *driver) awaitStop(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, err error) {
	former := v.Current().Awaits
	if d.Now().Sub(d.planned) > replanEvery {
		d.planned = d.Now()
		d.tell(ctx, preparations(t.ID, t.Assignment, former, v.List[max(0, len(v.List)-2)].ID))
	}
	// A supervisor that only Nimbus cannot reach may have received the order, and gets the time to carry it out.
	grace := time.Duration(d.cfg.Conf.Int(config.SupervisorWorkerShutdownSleepSecs, 3)+1) * time.Second
	var ending, unreachable []string
	for _, node := range former {
		a := d.links.byNode[node].answer()
		switch silence := d.lasted("silence of "+node, !a.received); {
		case silence > silenceFor, silence > grace && !d.reachable(node):
			unreachable = append(unreachable, node)
		case a.Previous || !a.received:
			ending = append(ending, cmp.Or(d.Model.HostOf(node), node))
		}
	}
	if len(ending) > 0 {
		return "waiting for the old workers on " + listOf(ending), nil
	}
	waiting, failure, err := stepsOf(t).convert(ctx, d, t, v.Current())
	if waiting != "" || err != nil {
		return waiting, err
	}
	return "", d.change(t.ID, v, func(t *model.Topology) error {
		if err := d.Scheduling.Vacate(ctx, t, unreachable); err != nil {
			return err
		}
		next := v.Clone()
		next.Current().Status, next.Current().Awaits, next.Current().Unconverted = update.Starting, nil, failure
		next.Current().Released = d.Now().UnixMilli()
		if err := d.save(ctx, d.Store.Batch(), next); err != nil || failure != "" {
			return err
		}
		d.Scheduling.Release(t.ID)
		return nil
	})
}

// listOf names the first few of some hosts.
func listOf(hosts []string) string {
	const named = 3
	hosts = slices.Compact(slices.Sorted(slices.Values(hosts)))
	if len(hosts) > named {
		return fmt.Sprintf("%s and %d more", strings.Join(hosts[:named], ", "), len(hosts)-named)
	}
	return strings.Join(hosts, ", ")
}
