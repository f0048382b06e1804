// SPDX-License-Identifier: Apache-2.0

// Step 1: the checks of a new version, and storing it as the next one.

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/state/basis"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// order is what the caller of accept knows about a new version.
type order struct {
	kind update.Kind
	by   string
	// target is the version to which a rollback returns, and failure is why the running one has failed if that is automatic.
	target  *model.Version
	failure string
	// fallback may have the blobs of an automatic rollback already. It may be nil.
	fallback *fallback
	// removed lists the components with keyed state that may be missing, and the kept fields that may be dropped.
	removed []string
	// accepted has the differences that a rollback accepts.
	accepted []string
	// sameCode says that only parallelisms change. A plain rollback then passes over the running version, since it would undo nothing else.
	sameCode bool
	dryRun   bool
	// rehashed is that of model.Version.
	rehashed map[string]string
}

// clientMark returns the mark by which the submitting command recognizes a version.
func clientMark(code *model.Code) string {
	return fmt.Sprintf("%.64s", code.Conf.String(config.GustUpdateClient, ""))
}

// reasonOf returns the text of an error for people.
func reasonOf(err error) string {
	if invalid, ok := errors.AsType[*storm.InvalidTopologyException](err); ok {
		return invalid.Msg
	}
	return err.Error()
}

// refusal makes clear that a topology is unharmed by an error, which may be nil. It leaves alone those that do not concern the new version.
func refusal(t *model.Topology, err error) error {
	_, denied := errors.AsType[*storm.AuthorizationException](err)
	if err == nil || denied || errors.Is(err, cluster.ErrOutcomeUnknown) || extension.CodeOf(err) == extension.Unavailable {
		return err
	}
	return apierr.Invalid("Topology %s stays as it is: %s", t.Name(), reasonOf(err))
}

// update checks and accepts a submit that replaces t, whose history is v.
func (c *Controller) update(ctx context.Context, t *model.Topology, v *model.Versions, s Submit, dryRun bool) (_ update.Plan, err error) {
	defer func() { err = refusal(t, err) }()
	if err := cmp.Or(c.Intake.Authorize(ctx, t), c.checkUpdatable(t, v)); err != nil {
		return update.Plan{}, err
	}
	conf, err := config.ParseJSON([]byte(s.Conf))
	if err != nil {
		return update.Plan{}, fmt.Errorf("the new conf is not valid: %w", err)
	}
	o := order{kind: update.Updated, by: c.Intake.User(ctx, t.Name()), removed: conf.Strings(config.GustUpdateRemoved), dryRun: dryRun}
	s.Replaces = true
	admitted, err := stepsOf(t).admit(ctx, c, s, conf, o.removed)
	if err == nil && !dryRun {
		err = c.Credentials.Obtain(ctx, admitted)
	}
	if err != nil {
		return update.Plan{}, err
	}
	return c.accept(ctx, t, v, admitted, o)
}

// rollBack checks and accepts a copy of an earlier version of t.
func (c *Controller) rollBack(ctx context.Context, t *model.Topology, v *model.Versions, target *model.Version, o order) (update.Plan, error) {
	if err := checkRunning(t, v, o.kind); err != nil {
		return update.Plan{}, err
	}
	s, err := c.readmit(ctx, t, v, target, &o)
	if err != nil {
		return update.Plan{}, err
	}
	return c.accept(ctx, t, v, s, o)
}

// readmit returns a copy of an earlier version of t, and completes the order for it.
func (c *Controller) readmit(ctx context.Context, t *model.Topology, v *model.Versions, target *model.Version, o *order) (*model.Submission, error) {
	code, err := c.readCode(ctx, target)
	if err != nil {
		return nil, err
	}
	renamed := restoreNames(v, target, t.Code, code)
	delete(code.Conf, config.GustUpdateClient)
	o.target = target
	code.Conf.SetStrings(config.GustUpdateAccepted, slices.Concat(basis.Lasting(code.Conf.Strings(config.GustUpdateAccepted)), o.accepted))
	if !t.IsDataflow() { // What the earlier version has removed at its time must not be removed again.
		code.Conf.SetStrings(config.GustUpdateRemoved, o.removed)
	}
	code.Bases = model.BasesOf(code.Conf, code.User)
	r := restoration{order: o, running: t, code: code, renamed: renamed, kind: o.kind}
	if recoveredBy(v, target) != "" {
		r.kind = update.Reverted
	}
	s, err := stepsOf(t).readmit(ctx, c, r)
	if err != nil {
		return nil, err
	}
	s.State.Base.NumWorkers, s.State.Base.ComponentExecutors = target.Workers, target.Executors
	s.State.SetCode(s.State.Code)
	return s, nil
}

func (c *Controller) readCode(ctx context.Context, x *model.Version) (code *model.Code, err error) {
	if err = c.Intake.FetchBlobs(ctx, x.ID); err == nil {
		code, err = c.Catalog.ReadCode(ctx, x.ID)
	}
	if err != nil {
		return nil, fmt.Errorf("the blobs of version %d are not readable: %w", x.Number, err)
	}
	return code, nil
}

// checkRunning returns why a topology with the history v cannot be replaced now.
func checkRunning(t *model.Topology, v *model.Versions, kind update.Kind) error {
	if x := inProgress(v); x != nil && (x.Status != update.Starting || kind == update.Updated) {
		undoable := x.Status == update.Starting || x.Status == update.Preparing && x.Kind == update.Updated
		if !undoable || x.By == byAutoscaling { // After autoscaling, a rollback would also undo the user's last update.
			return fmt.Errorf("its version %d, by %s, is still %s; wait for that", x.Number, x.By, x.Status)
		}
		return fmt.Errorf("its version %d, by %s, is still %s; wait for that, or undo it with gust rollback", x.Number, x.By, x.Status)
	}
	return checkStatus(t)
}

// checkUpdatable is checkRunning for an update. That may follow an idle version, because the command that began that one has returned.
func (c *Controller) checkUpdatable(t *model.Topology, v *model.Versions) error {
	if versions := c.describeHistory(t, v).Versions; versions[len(versions)-1].Idle {
		return checkStatus(t)
	}
	return checkRunning(t, v, update.Updated)
}

func checkStatus(t *model.Topology) error {
	switch {
	case t.MultiSite != nil && !t.AtHome():
		return fmt.Errorf("it spans sites, and can be updated only from its home, %s", t.MultiSite.Home)
	case t.MultiSite != nil && t.MultiSite.Plan.Placement.Bringing != nil:
		return errors.New("some of its tasks are sliding to another site")
	case !t.Readable():
		return fmt.Errorf("its blobs are not readable (%w); kill it and submit it again", t.Broken)
	case t.Base.Status == storm.TopologyStatus_KILLED:
		return errors.New("it has been killed")
	case t.Base.Status == storm.TopologyStatus_REBALANCING:
		return errors.New("it is being rebalanced")
	}
	return nil
}

// accept makes the checks that compare a submission with the running topology t, and stores it as the next version.
func (c *Controller) accept(ctx context.Context, t *model.Topology, v *model.Versions, s *model.Submission, o order) (plan update.Plan, err error) {
	history, next := historyOf(t, v), s.State
	x := &model.Version{
		Number: history.Current().Number + 1, Kind: o.kind, Time: c.Now().UnixMilli(), By: o.by,
		Client:  clientMark(next.Code),
		Workers: next.Base.NumWorkers, Executors: next.Base.ComponentExecutors, Blobs: model.NamedBlobs(next.Code.Conf, next.Code.User),
		Inactive: next.Base.Status == storm.TopologyStatus_INACTIVE, Rehashed: o.rehashed,
	}
	if x.Origin = x.Number; o.target != nil {
		x.Origin, x.Restores = o.target.Origin, o.target.Number
	} else if o.sameCode {
		x.Origin = history.Current().Origin
	}
	if s.Creds != nil {
		x.Credentials = s.Creds.Creds
	}
	plan = update.Plan{Topology: t.Name(), Running: history.Current().Number}
	if x.Renamed, err = renamesOf(t.Code, next.Code); err != nil {
		return plan, err
	}
	p := &proposal{order: o, running: t, next: next, history: v, submission: s, version: x}
	err = stepsOf(t).check(ctx, c, p)
	plan.Warnings = p.warnings
	if err != nil {
		return plan, err
	}
	err = c.change(t.ID, v, func(t *model.Topology) error {
		a, err := c.place(ctx, t, next)
		if wanted := min(int(next.Base.NumWorkers), len(next.Executors)); err == nil && len(a.WorkerResources) < wanted && !topology.ResourceAware(c.cfg.Conf) {
			plan.Warnings = append(plan.Warnings, fmt.Sprintf("the cluster has slots for only %d of its %d workers", len(a.WorkerResources), wanted))
		}
		return err
	})
	if err == nil && !o.dryRun {
		x.Status = update.Preparing
		history.Next = x
		if o.failure != "" {
			history.Current().Status, history.Current().Why = update.Failed, o.failure
		}
		err = c.store(ctx, t.ID, v, history, s, o.fallback)
	}
	plan.Next = x.Version
	return plan, err
}

// store stores the blobs of a submission, unless those of ready serve, and then the history next in the place of was.
func (c *Controller) store(ctx context.Context, id string, was, next *model.Versions, s *model.Submission, ready *fallback) error {
	defer c.Model.ExpectBlobs(s.ID)()
	batch := c.Store.Batch()
	if ready.serves(s) {
		ready.taken = true
		s = ready.submission
		batch = ready.batch
	} else if err := c.Intake.StoreBlobs(ctx, s, batch); err != nil {
		return err
	}
	next.Next.ID = s.ID
	ctx, cancel := detached(ctx)
	defer cancel()
	err := c.change(id, was, func(t *model.Topology) error {
		if err := checkStatus(t); err != nil {
			return err
		}
		if err := c.save(ctx, batch, next); err != nil {
			return err
		}
		if failed := next.Current(); next.Next.Kind == update.Reverted {
			c.addEvent(cluster.VersionFailed, id, fmt.Sprintf("version %d: %s", failed.Number, failed.Why))
		}
		c.addEvent(cluster.UpdateBegun, id, describe(next.Next))
		return nil
	})
	if err != nil && !errors.Is(err, cluster.ErrOutcomeUnknown) {
		c.Catalog.Withdraw(ctx, s.ID)
	}
	c.Wake()
	return err
}

// describe names a version in an event.
func describe(x *model.Version) string {
	text := fmt.Sprintf("version %d", x.Number)
	if x.Restores > 0 {
		text += fmt.Sprintf(", a rollback to version %d", x.Restores)
	}
	return text + ", by " + x.By
}

// place returns the assignment that next would get now, if all supervisors concerned can take part. It is called within change.
func (c *Controller) place(ctx context.Context, t, next *model.Topology) (*storm.Assignment, error) {
	a, err := c.Scheduling.PlaceSuccessor(ctx, t, next)
	if err != nil {
		return nil, err
	}
	for _, node := range nodesOf(t.Assignment, a) {
		if !c.reachable(node) {
			return nil, unreachableError("the supervisor on " + cmp.Or(c.Model.HostOf(node), node))
		}
		if info := c.Model.Supervisors()[node]; info != nil && cluster.GustVersion(info) == "" {
			return nil, fmt.Errorf("the supervisor on %s is Apache Storm's or an older gust, which cannot prepare for an update; upgrade it first", info.Hostname)
		}
	}
	return a, nil
}

// unreachableError names a supervisor or a site that Nimbus needs for an update and does not hear.
type unreachableError string

func (e unreachableError) Error() string { return string(e) + " is unreachable" }

func (c *Controller) reachable(node string) bool {
	return c.Model.Supervisors()[node] != nil && c.Detector.AcceptsWork(node, c.Now())
}

// nodesOf returns the sorted supervisors of assignments, which may be nil.
func nodesOf(assignments ...*storm.Assignment) []string {
	nodes := map[string]bool{}
	for _, a := range assignments {
		for _, slot := range model.SlotsByExecutor(a) {
			nodes[slot.Node] = true
		}
	}
	return slices.Sorted(maps.Keys(nodes))
}
