// SPDX-License-Identifier: Apache-2.0

// The calls of clients.

package rollout

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// Update begins an update, and returns once that is stored.
func (c *Controller) Update(ctx context.Context, r update.Request) (update.Plan, error) {
	if err := c.Leader.AssertLeader(); err != nil {
		return update.Plan{}, err
	}
	s := Submit{
		Name: r.Topology, Jar: r.Jar, Conf: r.Conf, Topology: storm.NewStormTopology(),
		Options: &storm.SubmitOptions{InitialStatus: storm.TopologyInitialStatus_ACTIVE},
	}
	if err := rpc.Decode(ctx, r.Code, s.Topology); err != nil {
		return update.Plan{}, apierr.Invalid("The code of topology %s is not readable: %v", r.Topology, err)
	}
	if r.Inactive {
		s.Options.InitialStatus = storm.TopologyInitialStatus_INACTIVE
	}
	if len(r.Credentials) > 0 {
		s.Options.Creds = &storm.Credentials{Creds: r.Credentials}
	}
	if t, v := c.Model.WithVersions(r.Topology); t != nil {
		return c.update(ctx, t, v, s, r.DryRun)
	}
	plan := update.Plan{Topology: r.Topology, Next: update.Version{Number: 1, Kind: update.Submitted}}
	if r.DryRun {
		admitted, err := c.Intake.Admit(ctx, s)
		if err == nil {
			plan.Warnings = admitted.State.Code.Conf.Strings(config.GustStateWarnings)
		}
		return plan, err
	}
	err := c.Intake.Submit(ctx, s)
	if t := c.Model.ByName(r.Topology); err == nil && t != nil {
		plan.Next, plan.Warnings = historyOf(t, nil).Current().Version, t.Code.Conf.Strings(config.GustStateWarnings)
	}
	return plan, err
}

// switchPoll is how often Replace looks whether its version has switched.
const switchPoll = 20 * time.Millisecond

// Replace is an update for Storm's submit call, whose clients cannot follow it. It returns when the name belongs to the new version, as it
// does after a submit. The update goes on if the client does not wait.
func (c *Controller) Replace(ctx context.Context, s Submit) error {
	t, v := c.Model.WithVersions(s.Name)
	if t == nil {
		return apierr.Invalid("Topology %s has ended just now; submit it again", s.Name)
	}
	plan, err := c.update(ctx, t, v, s, false)
	for err == nil {
		switch _, v := c.Model.WithVersions(s.Name); {
		case !c.Leader.Ready():
			return apierr.Refuse("this Nimbus no longer leads, and the next leader continues the update; follow it with: gust history %s", s.Name)
		case v != nil && slices.ContainsFunc(v.List, func(x model.Version) bool { return x.ID == plan.Next.ID }):
			return nil
		case v == nil || v.Next == nil || v.Next.ID != plan.Next.ID:
			return apierr.Invalid("The update of topology %s was given up; see gust events", s.Name)
		case v.Next.Status == update.Abandoned:
			return refusal(t, errors.New(v.Next.Why))
		}
		err = clock.Wait(ctx, switchPoll)
	}
	return err
}

// Rollback begins a rollback, and returns once that is stored.
func (c *Controller) Rollback(ctx context.Context, r update.Rollback) (update.Plan, error) {
	t, v, err := c.find(ctx, r.Topology, c.Model.BySiteName(r.Topology))
	if err != nil {
		return update.Plan{}, err
	}
	if t.MultiSite != nil && !t.AtHome() { // It has no history here.
		return update.Plan{}, refusal(t, checkStatus(t))
	}
	by := c.Intake.User(ctx, t.Name())
	if next := v.Pending(); next != nil && r.To == 0 && next.Kind == update.Updated {
		plan := update.Plan{Topology: t.Name(), Running: v.Current().Number, Next: next.Version, Cancels: true}
		if r.DryRun {
			return plan, nil
		}
		ctx, cancel := detached(ctx)
		defer cancel()
		return plan, c.abandon(ctx, t.ID, v, by+" has cancelled it")
	}
	target, err := rollbackTarget(historyOf(t, v), r.To)
	if err != nil {
		return update.Plan{}, err
	}
	plan, err := c.rollBack(ctx, t, v, target, order{kind: update.Restored, by: by, removed: r.Remove, accepted: r.Accept, dryRun: r.DryRun})
	return plan, refusal(t, err)
}

// History lists the versions of a topology.
func (c *Controller) History(ctx context.Context, q update.Query) (update.History, error) {
	t, stored, err := c.find(ctx, q.Topology, cmp.Or(c.Model.BySiteName(q.Topology), c.Model.ByVersionID(q.Topology)))
	if err != nil {
		return update.History{}, err
	}
	if t.MultiSite != nil && len(t.MultiSite.Versions) > 0 {
		return historyInMember(t), nil
	}
	return c.describeHistory(t, stored), nil
}

// historyInMember lists the versions that the home has sent with a site part. The home's verdict on the last one is not sent.
func historyInMember(t *model.Topology) update.History {
	var versions []update.Version
	for _, x := range t.MultiSite.Versions {
		versions = append(versions, update.Version{
			Number: x.Number, Kind: update.Kind(x.Kind), Restores: x.Restores, Time: x.Time, Status: update.Status(x.Status),
			By: "site " + t.MultiSite.Home,
		})
	}
	current := &versions[len(versions)-1]
	current.ID = t.ID
	current.Status = update.Running
	current.Why = t.MultiSite.Trouble.Why
	return update.History{Topology: t.Name(), Current: current.Number, Versions: versions}
}

// HistoryOf is History for another part of Nimbus. It has no versions if the topology has never been updated.
func (c *Controller) HistoryOf(t *model.Topology) update.History {
	if stored := c.Model.VersionsOf(t); stored != nil {
		return c.describeHistory(t, stored)
	}
	return update.History{Topology: t.Name()}
}

// describeHistory adds what the version in progress is waiting for to a stored history, which may be nil.
func (c *Controller) describeHistory(t *model.Topology, stored *model.Versions) update.History {
	v := historyOf(t, stored)
	h := update.History{Topology: v.Name, Current: v.Current().Number}
	if v.Pending() != nil && cluster.IsDraining(t.Base) {
		v.Next.Status = update.Draining
	}
	if v.Next != nil {
		v.List = append(v.List, *v.Next)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range v.List {
		x := v.List[i].Version
		if p := c.driven[v.Name]; p.id == x.ID && !x.Status.Settled() {
			x.Why = p.waiting
			x.Idle = p.idle
		}
		h.Versions = append(h.Versions, x)
	}
	return h
}

// find returns the current version of a topology that a client has named, with its history. found is the result of the lookup, or nil.
func (c *Controller) find(ctx context.Context, name string, found *model.Topology) (*model.Topology, *model.Versions, error) {
	if err := c.Leader.AssertLeader(); err != nil {
		return nil, nil, err
	}
	if found == nil {
		return nil, nil, apierr.UnknownName(name)
	}
	t, v := c.Model.WithVersions(found.Name())
	if t == nil {
		return nil, nil, apierr.UnknownName(name)
	}
	if !authz.Admits(ctx, t.ID) { // It has switched since the caller was authorized.
		return nil, nil, extension.WithCode(extension.Unavailable, errChanged)
	}
	return t, v, nil
}

// CheckIdle refuses a rebalance or a change of activation while a topology is about to be replaced, which would undo it.
func (c *Controller) CheckIdle(t *model.Topology) error {
	if next := c.Model.VersionsOf(t).Pending(); next != nil {
		return apierr.Refuse("topology %s is being replaced by its version %d; try again afterwards", t.Name(), next.Number)
	}
	return nil
}

// maxExpected limits the callers that Expect remembers.
const maxExpected = 1024

// Expect notes that the caller is about to submit an update with Storm's Java client.
func (c *Controller) Expect(ctx context.Context, none struct{}) (struct{}, error) {
	now := c.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.expected, func(_ string, until time.Time) bool { return now.After(until) })
	if _, known := c.expected[clientOf(ctx)]; !known && len(c.expected) >= maxExpected {
		return none, extension.WithCode(extension.Unavailable, errors.New("too many clients are about to update topologies; try again"))
	}
	c.expected[clientOf(ctx)] = now.Add(update.Lease)
	return none, nil
}

// Expects reports whether a submit under the name of a running topology is likely to be an update. Storm's Java client asks before it
// has sent its conf.
func (c *Controller) Expects(ctx context.Context, t *model.Topology) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return t.Code.Conf.Bool(config.GustTopologyUpdate, false) || c.Now().Before(c.expected[clientOf(ctx)])
}

func clientOf(ctx context.Context) string {
	return rpc.Peer(ctx).Host() + " " + authz.CallerOf(ctx).User
}

// writeTimeout bounds a write for a client.
const writeTimeout = 30 * time.Second

// detached returns the context for such a write, whose outcome would be unknown if the client could interrupt it.
func detached(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
}
