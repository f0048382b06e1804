// SPDX-License-Identifier: Apache-2.0

// The loop that keeps the replica-set records in line with the assignments and the live supervisors.

package replication

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/sickness"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// stateRetry is the wait before a reconciliation is retried after an error or a concurrent write.
const stateRetry = 200 * time.Millisecond

// Deadlines pass and claims change without a watch firing. heldBackPause is the polling interval while a decision is held back, and
// claimsPause is the interval while there are claims or removals.
const (
	heldBackPause = 250 * time.Millisecond
	claimsPause   = 30 * time.Second
)

// Wake requests a reconciliation, and returns at once.
func (rc *Controller) Wake() {
	select {
	case rc.wakeup <- struct{}{}:
	default:
	}
}

// Run maintains the replica-set records until ctx ends.
func (rc *Controller) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return rc.States.WatchReports(ctx, rc.Wake) })
	group.Go(func() error { return rc.States.WatchHosts(ctx, rc.Wake) })
	group.Go(func() error { return rc.States.WatchClaims(ctx, rc.Wake) })
	group.Go(func() error {
		rc.followMarks(ctx)
		return nil
	})
	group.Go(func() error {
		rc.followRecoveries(ctx)
		return nil
	})
	group.Go(func() error {
		rc.followOpenings(ctx)
		return nil
	})
	group.Go(func() error {
		rc.writeRegisters(ctx)
		return nil
	})
	group.Go(func() error { return rc.reconcileLoop(ctx) })
	return group.Wait()
}

// reconcileLoop reconciles the records when it is woken, and checks the replica hosts' liveness at each poll interval. After an
// error it reads all records again, because a write with an unknown outcome may have changed them.
func (rc *Controller) reconcileLoop(ctx context.Context) error {
	every := time.NewTicker(rc.Detector.PollInterval())
	defer every.Stop()
	s := rc.newTerm()
	for due := true; ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-rc.wakeup:
			due = true
		case <-every.C:
		}
		if !rc.Leader.Ready() {
			s, due = rc.newTerm(), true
			continue
		}
		err := rc.reconcile(ctx, s, due)
		due = err != nil
		if err == nil {
			continue
		}
		s.loaded = false
		if ctx.Err() == nil && !errors.Is(err, statestore.ErrChanged) {
			rc.Log.Warn("cannot update the replica-set records of keyed state; retrying", zap.Error(err))
		}
		if err := clock.Wait(ctx, stateRetry); err != nil {
			return err
		}
	}
}

// newTerm returns the empty record set with which a new leader starts.
func (rc *Controller) newTerm() *recordSet {
	rc.loads.doubts.Add(1) // another leader may have committed one
	rc.Model.SetRestrictions(nil, rc.Now())
	rc.Model.SetDepartures(nil)
	s := newRecordSet()
	s.here, s.left = rc.cfg.SiteName, rc.newerSite
	s.wanted = func(d *stateapi.Definition) bool { return hasTask(rc.Model.ByName(d.Topology), d) }
	s.runs = rc.runs
	s.isUpdate = rc.isUpdate
	s.isUnopened = rc.isUnopened
	s.isAcceptedEmpty = rc.isAcceptedEmpty
	s.roomOf = func(node string) model.StateRoom { return rc.Model.StateRoom(node, rc.Now()) }
	s.fetch = func(d stateapi.Definition) string { return rc.replicaSite(d, s.elsewhere) }
	return s
}

// loadRecords reads the records. It starts a new term with a survey if there is none yet, or if the cluster state has lost records.
func (rc *Controller) loadRecords(ctx context.Context, s *recordSet) error {
	if err := rc.Migration.WithdrawOrphan(ctx); err != nil {
		return err
	}
	records, after, err := rc.States.Records(ctx)
	if err != nil {
		return err
	}
	removals, err := rc.States.Removals(ctx)
	if err != nil {
		return err
	}
	if s.survey.term == 0 || s.wentBack(records) {
		if s.survey, err = rc.newSurvey(ctx); err != nil {
			return err
		}
	}
	if err := rc.States.StartSurvey(ctx, s.survey.term); err != nil {
		return err
	}
	s.site, _ = redundancyOf(rc.cfg.Conf) // A bad erasure code is reported at each submit.
	s.removals, s.published = removals, nil
	s.load(records, after, rc.Now().Add(rc.cfg.TaskTimeout))
	return nil
}

// readReports reads the supervisors' registrations, claims and reports. The registrations must be read first: a supervisor writes
// its claims before it answers the survey, so the claims of everyone seen to have answered are then complete.
func (rc *Controller) readReports(ctx context.Context, s *recordSet) (reports []statestore.Report, err error) {
	if s.peers, err = rc.States.Hosts(ctx); err != nil {
		return nil, err
	}
	if s.claims, err = rc.States.Claims(ctx); err != nil {
		return nil, err
	}
	s.lastRead = rc.Now()
	if reports, err = rc.States.Reports(ctx); err != nil {
		return nil, err
	}
	if s.here != "" && slices.ContainsFunc(reports, func(r statestore.Report) bool { return r.Wanted || r.Gone || r.Lost }) {
		site, err := rc.Sites.Report(ctx)
		s.elsewhere = site.Holdings
		return reports, err
	}
	return reports, nil
}

// reconcile decides on the records, stores the changes, and only then updates the controller's copy and the snapshot. If due is
// false, no notification has arrived, and it acts only if a deadline has passed or the live or sick hosts have changed.
func (rc *Controller) reconcile(ctx context.Context, s *recordSet, due bool) (err error) {
	if !s.loaded {
		if err := rc.loadRecords(ctx, s); err != nil {
			return err
		}
	}
	var reports []statestore.Report
	since := rc.Now().Sub(s.lastRead)
	due = due || len(s.heldBack) > 0 && since > heldBackPause || len(s.claims)+len(s.removals) > 0 && since > claimsPause
	consumersChanged := s.noteConsumers(rc.Model.All())
	due = due || consumersChanged
	if due {
		if reports, err = rc.readReports(ctx, s); err != nil {
			return err
		}
	}
	supervisors := rc.Model.Supervisors()
	live := s.alive(supervisors, rc.Detector, rc.Detector.Timeout(), rc.Now())
	casesChanged := rc.assess(s, supervisors, live)
	if !due && !casesChanged && slices.Equal(live, s.live) {
		return nil
	}
	if !due && len(s.heldBack) > 0 { // The reports of these tasks were not read in this round, and may be actionable now.
		rc.Wake()
	}
	s.live = live
	s.survey.unregistered = time.Unix(0, rc.unregistered.Load())
	s.updateSurvey(supervisors, rc.Now())
	if move := rc.Migration.Current(); s.migration == nil || s.migration == move {
		s.migration = move
	} else { // One round without a migration clears the previous targets from the records before the next one starts.
		s.migration = nil
		rc.Wake()
	}
	s.sides, s.exodus = &sides{find: rc.Model.ByName, infos: supervisors, migration: s.migration}, rc.newExodus()
	s.needed = rc.needs.current(rc.Now())
	s.avoidance = sickness.NewAvoidance(s.cases)
	s.breaches = nil
	if err := rc.applyLoads(ctx, s); err != nil {
		return err
	}
	steps := s.decide(reports, rc.wantedFor)
	if err := rc.States.Apply(ctx, steps); err != nil {
		return err
	}
	s.applied(steps)
	s.noteAbsences(rc.homeOf, rc.cachedSizes(ctx))
	rc.publish(s.snapshot())
	rc.offerRegister(s.register())
	updateProgress(s.migration, s.records, s.live)
	rc.answerHoldings(s)
	rc.reportSteps(steps, s.claims)
	rc.reportShuffled(steps)
	rc.reportGaps(steps)
	rc.reportBreaches(s)
	rc.reportConflicts(s)
	return errors.Join(rc.publishHoldings(ctx, s), rc.dropSettled(ctx, s))
}

// wantedFor returns the supervisor to which a state's task is assigned, or "", and the redundancy that its topology asks for.
// wanted.Copies is -1 if the topology is not running. drop is true if the submit ordered the state to be removed.
func (rc *Controller) wantedFor(d *stateapi.Definition) (node replica.Peer, wanted replica.Redundancy, drop bool) {
	t := rc.Migration.ForKeyedState(rc.Model.ByName(d.Topology))
	if t == nil || t.Held || !t.Readable() || t.Code.Submitter() != d.Owner {
		return "", replica.Redundancy{Copies: -1}, false
	}
	wanted, _ = redundancyOf(t.Code.Conf) // the submit has checked it
	drop = d.Dropped(t.Code.Conf.Strings(config.GustStateDrop))
	if t.Code.Conf.String(config.GustStateOnChange, refuseChange) == dropChanged { // This also covers states that are found after the submit.
		tasks := t.TaskCount(t.ComponentOfState(d.Component))
		drop = drop || tasks > 0 && tasks != d.Tasks
	}
	return t.NodeOfState(d), wanted, drop
}

// homeOf is the first result of wantedFor.
func (rc *Controller) homeOf(d *stateapi.Definition) replica.Peer {
	node, _, _ := rc.wantedFor(d)
	return node
}

// defaultReplicas is the default of gust.state.copies.
const defaultReplicas = 1

// redundancyOf returns the redundancy that a conf asks for. With an error, it returns plain replication without an erasure code.
func redundancyOf(conf config.Conf) (replica.Redundancy, error) {
	return replica.ParseRedundancy(int(conf.Int(config.GustStateCopies, defaultReplicas)), conf.String(config.GustStateErasure, replica.NoCode))
}

// reportSteps logs the stored changes that matter to operators, summarized by topology.
func (rc *Controller) reportSteps(steps []statestore.Update, claims map[stateapi.Name][]replica.Claim) {
	type news struct {
		moved, begun, rebuilt int
		waiting               []int32
		missing               []replica.Peer
	}
	all := map[string]*news{}
	for _, step := range steps {
		old, next := step.Old.Config, step.New.Config
		topology := all[step.New.Def.Topology]
		if topology == nil {
			topology = &news{}
			all[step.New.Def.Topology] = topology
		}
		switch {
		case wasRebuilt(step.Old.SetRecord(), step.New, claims[step.New.Def.Name]):
			topology.rebuilt++
		case next.Owner == "" || old.Owner == "" || step.New.Classify(old.Stamp()) == replica.Discarded:
		case next.Begun != old.Begun:
			topology.begun++
		case next.Owner != old.Owner:
			topology.moved++
		}
		if len(step.New.Missing) > 0 && !slices.Equal(step.New.Missing, step.Old.Missing) {
			topology.waiting = append(topology.waiting, step.New.Def.Task)
			topology.missing = append(topology.missing, step.New.Missing...)
		}
	}
	for name, news := range all {
		if news.moved > 0 {
			rc.Log.Info("keyed states follow their tasks", zap.String("topology", name), zap.Int("states", news.moved))
		}
		if news.begun > 0 {
			rc.addEvent(cluster.StateLost, name, fmt.Sprintf(
				"no reachable supervisor holds the keyed state of %s of topology %s; each starts empty, or from its replica in a standby site",
				countTasks(news.begun), name,
			))
		}
		if news.rebuilt > 0 {
			rc.addEvent(cluster.StateRebuilt, name, fmt.Sprintf(
				"the records of the keyed state of %s of topology %s were rebuilt from what supervisors hold",
				countTasks(news.rebuilt), name,
			))
		}
		if len(news.waiting) > 0 {
			slices.Sort(news.missing)
			rc.Log.Error("tasks wait for unreachable supervisors that hold the only complete replicas of their keyed state; "+
				"start one of them again, or if none will return, follow the advice of gust topology",
				zap.String("topology", name), zap.Int32s("task_ids", news.waiting), zap.Any("nodes", slices.Compact(news.missing)))
		}
	}
}

// updateProgress checks the replica-set record of each state that a migration affects, and stores whether all are mirrored, whether
// all are handed over, and whether one has failed. It does nothing if h is nil.
func updateProgress(h *model.Migration, records map[stateapi.Name]*knownRecord, live []replica.Candidate) {
	if h == nil {
		return
	}
	s := model.MigrationProgress{Begun: true, Mirrored: true, HandedOver: true}
	for _, k := range records {
		to, c := h.TargetOf(&k.Def), k.Config
		if to == "" {
			continue
		}
		s.Begun = s.Begun && (c.Owner == to || c.Heir.Peer == to)
		s.Mirrored = s.Mirrored && c.ReadyFor(to) && !k.AwaitsRoom(live)
		s.HandedOver = s.HandedOver && c.Owner == to
		s.Learners += len(slices.Concat(c.Learners...))
		if c.Heir.Stage == replica.Failed {
			s.Fault = fmt.Sprintf("state of task %d of %s: %s", k.Def.Task, k.Def.Component, c.Heir.Why)
		}
	}
	h.Progress.Store(&s)
}
