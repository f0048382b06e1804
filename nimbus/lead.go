// SPDX-License-Identifier: Apache-2.0

// The takeover: a new leader reads the whole cluster state before it decides anything.

package nimbus

import (
	"cmp"
	"context"
	"errors"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/blobsync"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/storm"
)

// loaders is how many topologies are read at once at a start.
const loaders = 8

// takeOver loads the model, resumes interrupted kills and rebalances, and starts scheduling. entry is this Nimbus's in the election.
func (n *Nimbus) takeOver(ctx context.Context, entry string) error {
	began := n.now()
	if err := n.loadModel(ctx, entry); err != nil {
		return err
	}
	topologies := n.model.All()
	for _, t := range topologies {
		if err := n.scheduling.Transition(ctx, t.ID, lifecycle.Request{Event: lifecycle.GainLeadership}); err != nil {
			_, none := errors.AsType[*lifecycle.NoTransitionError](err)
			if _, gone := errors.AsType[*storm.NotAliveException](err); !none && !gone {
				return err
			}
		}
	}
	n.scheduling.PushAll() // The previous leader may have stored assignments that it never pushed.
	n.log.Info("leading", zap.Int("topologies", len(topologies)), zap.Int("supervisors", len(n.model.Supervisors())),
		zap.Duration("took", n.now().Sub(began)))
	n.scheduling.Schedule()
	n.credentials.Wake()
	n.rollout.Wake()
	n.drain.Wake()
	return nil
}

// loadModel replaces the model with the content of the cluster state. Its locks make it wait for writes that began in an earlier
// session, so that none of them can land between the read and the replacement, or pass the new fence.
func (n *Nimbus) loadModel(ctx context.Context, entry string) error {
	n.storing.Lock()
	defer n.storing.Unlock()
	return n.model.ChangeAll(func() error {
		n.cluster.SetFence(entry)
		return n.readModel(ctx)
	})
}

// readModel does the work of loadModel, which holds the locks.
func (n *Nimbus) readModel(ctx context.Context) error {
	if err := n.cluster.Sync(ctx); err != nil {
		return err
	}
	ids, err := n.cluster.Storms(ctx)
	if err != nil {
		return err
	}
	if err := n.catalog.Reconcile(ctx, ids); err != nil {
		return err
	}
	topologies := make([]*model.Topology, len(ids))
	group, gctx := errgroup.WithContext(ctx)
	group.SetLimit(loaders)
	for i, id := range ids {
		group.Go(func() (err error) {
			topologies[i], err = n.readTopology(gctx, id)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	if err := n.verifyACLs(ctx, topologies); err != nil {
		return err
	}
	hasLed, err := n.states.HasKey(ctx) // Every Nimbus of gust creates that key, and does so after the default.
	if err != nil {
		return err
	}
	if err := n.defaultStorm.Load(ctx, topologies, hasLed); err != nil {
		return err
	}
	if err := cmp.Or(n.states.EnsureKey(ctx), n.rollout.Load(ctx, topologies), n.drain.Load(ctx), n.autoscaling.Load(ctx)); err != nil {
		return err
	}
	supervisors, err := n.cluster.Supervisors(ctx)
	if err != nil {
		if !apierr.Damaged(ctx, err) {
			return err
		}
		n.log.Error("cannot read the supervisors' registrations", zap.Error(err)) // Each change and each periodic round reads them again.
	}
	stoodBy := n.election.SessionAge()
	if n.election.ReplacesLostLeader() { // The supervisors need no time to start.
		stoodBy = max(stoodBy, n.cfg.TaskTimeout)
	}
	n.detector.Reset(n.now(), stoodBy)
	if n.election.ReplacesAnotherLeader() {
		n.health.ForgetLostSupervisors()
	}
	n.model.Load(topologies, supervisors, n.now())
	n.election.MarkLeading()
	return nil
}

// readTopology reads one topology. If its blobs are unreadable, the topology is kept but marked as broken, so that it keeps its name
// and its workers, and Nimbus can still start.
func (n *Nimbus) readTopology(ctx context.Context, id string) (*model.Topology, error) {
	base, err := n.cluster.Storm(ctx, id)
	if apierr.Damaged(ctx, err) {
		n.log.Error("the StormBase of a topology is not readable; leaving the topology untouched", zap.String("topology_id", id), zap.Error(err))
		n.model.Retain(id)
		return nil, nil
	}
	if err != nil || base == nil {
		return nil, err
	}
	assignment, err := n.cluster.Assignment(ctx, id)
	if apierr.Damaged(ctx, err) {
		n.log.Error("an assignment is not readable; creating a new one", zap.String("topology_id", id), zap.Error(err))
		assignment, err = nil, nil
	}
	if err != nil {
		return nil, err
	}
	t := &model.Topology{ID: id, Base: lifecycle.Loaded(base), Assignment: assignment}
	outdated := n.checkCodeIsLatest(ctx, t)
	if outdated != nil && !errors.Is(outdated, blobsync.ErrOutdated) {
		return nil, outdated
	}
	c, err := n.catalog.ReadCode(ctx, id)
	err = cmp.Or(err, outdated)
	if err != nil || multisite.Wanted(c.Conf) {
		fault := n.multisite.Load(ctx, t)
		if fault != nil && !apierr.Damaged(ctx, fault) {
			return nil, fault
		}
		err = errors.Join(err, fault)
	}
	if err != nil {
		n.log.Error("topology cannot be scheduled: its blobs are not readable", zap.String("topology_id", id), zap.Error(err))
		t.SetBroken(err)
	} else {
		t.SetCode(c)
		t.CompareWithPlacement()
	}
	t.PlacedAt = model.PlacedBefore(t.Assignment, n.now())
	return t, nil
}

// checkCodeIsLatest returns an error if this Nimbus has missed a rebalance that rewrote the topology's blobs. An unfinished rebalance
// does not count, because this Nimbus will apply its overrides again.
func (n *Nimbus) checkCodeIsLatest(ctx context.Context, t *model.Topology) error {
	if t.Base.Status == storm.TopologyStatus_REBALANCING && lifecycle.HasOverrides(t.Base) {
		return nil
	}
	return cmp.Or(n.blobsync.CheckLatest(ctx, model.ConfKey(t.ID)), n.blobsync.CheckLatest(ctx, model.CodeKey(t.ID)))
}

// ownEntry returns this Nimbus's entry in the list of Nimbuses.
func (n *Nimbus) ownEntry() *storm.NimbusSummary {
	tls := int32(n.self.TLSPort)
	return &storm.NimbusSummary{
		Host: n.self.Host, Port: int32(n.self.Port), UptimeSecs: int32(n.started.Unix()), Version: n.cfg.Version, TlsPort: &tls,
	}
}
