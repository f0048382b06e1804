// SPDX-License-Identifier: Apache-2.0

// The submit of a topology, from the call until it is stored and can be scheduled.

package nimbus

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/nimbus/internal/rollout"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// settleTimeout is how long a submit tries to find out whether its write happened.
const settleTimeout = 30 * time.Second

// SubmitTopology submits a topology that is active from the start.
func (n *Nimbus) SubmitTopology(ctx context.Context, name, jar, jsonConf string, topo *storm.StormTopology) error {
	return n.SubmitTopologyWithOpts(ctx, name, jar, jsonConf, topo, &storm.SubmitOptions{InitialStatus: storm.TopologyInitialStatus_ACTIVE})
}

// IsTopologyNameAllowed reports whether a topology of this name could be submitted now, as a new one or as an expected update.
func (n *Nimbus) IsTopologyNameAllowed(ctx context.Context, name string) (bool, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return false, err
	}
	t := n.model.ByName(name)
	return admission.CheckName(name) == nil && (t == nil || n.rollout.Expects(ctx, t)), nil
}

// SubmitTopologyWithOpts submits a topology. On success everything is stored durably. After an error nothing is stored, unless the
// error is cluster.ErrOutcomeUnknown.
func (n *Nimbus) SubmitTopologyWithOpts(ctx context.Context, name, jar, jsonConf string, topo *storm.StormTopology, options *storm.SubmitOptions) error {
	if err := n.election.AssertLeader(); err != nil {
		return err
	}
	if options == nil {
		return apierr.Invalid("Cannot submitTopologyWithOpts: SubmitOptions parameter value is null")
	}
	if err := admission.CheckName(name); err != nil {
		return err
	}
	request := rollout.Submit{Name: name, Jar: jar, Conf: jsonConf, Topology: topo, Options: options}
	if n.model.ByName(name) != nil {
		if asksForUpdate(jsonConf) {
			return n.rollout.Replace(ctx, request)
		}
		return apierr.NameTaken(name)
	}
	s, err := intake{n}.Admit(ctx, request)
	if err != nil {
		return err
	}
	if err := n.credentials.Obtain(ctx, s); err != nil {
		return err
	}
	if err := n.rollout.FitStates(ctx, s); err != nil {
		return err
	}
	free, err := n.reserve(ctx, name)
	if err != nil {
		return err
	}
	defer free()
	if err := n.store(ctx, s); err != nil {
		return err
	}
	n.events.AddRoutine(cluster.Event{Kind: cluster.TopologySubmitted, Topology: s.ID, Why: "by " + intake{n}.Caller(ctx)})
	n.replication.WarnOfFewReplicas(s.State)
	n.warnOfConf(s.State)
	return nil
}

// prepare checks a submission in Storm's order and makes everything that will be stored.
func (n *Nimbus) prepare(ctx context.Context, r rollout.Submit) (*model.Submission, error) {
	name := r.Name
	options := r.Options
	status, err := admission.InitialStatus(options.InitialStatus)
	if err != nil {
		return nil, err
	}
	submitted, topo, err := intake{n}.validated(ctx, r)
	if err != nil {
		return nil, err
	}
	stem := name
	if _, own := submitted[config.GustTopologySites]; multisite.Wanted(submitted) || !own && multisite.Wanted(n.cfg.Conf) {
		if topo, err = topology.WithBorder(topo); err != nil {
			return nil, err
		}
		topo = topology.WithBroadcasts(topo, multisite.BroadcastStreams(config.Merge(n.cfg.Conf, submitted), n.cfg.Conf, topo))
		stem += "-" + n.cfg.Site.Name // The id must be unique across sites.
	}
	sub := submission{id: n.newID(stem), name: name, arrival: intake{n}.arrivalOf(ctx, r)}
	if sub.owner, sub.principal, err = (owners{n}).submitter(ctx, name); err != nil {
		return nil, n.guard.Record(ctx, name, err)
	}
	var running *model.Topology
	if r.Replaces {
		running = n.model.ByName(name)
	}
	if err := n.defaultStorm.Apply(ctx, submitted, topo, running); err != nil {
		return nil, err
	}
	defaults, err := n.admission.ReleaseConf(submitted, topo)
	if err != nil {
		return nil, err
	}
	workerauth.AcceptNamelessCertificate(n.cfg.Conf, submitted)
	c, err := newCode(n.cfg.Conf, defaults, submitted, topo, sub)
	if err != nil {
		return nil, err
	}
	s, err := n.newTopology(ctx, sub, n.cfg.Site.Name, c, status)
	if err != nil {
		return nil, err
	}
	t := s.State
	if err := sitecoord.CheckShipping(t, options.Creds); err != nil {
		return nil, err
	}
	n.addSecurityWarnings(ctx, c)
	if text := n.multisite.AckWarning(ctx, t); text != "" {
		warnings, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(warnings, text)
	}
	s.HomeUser = t.AuthenticatedOwner()
	if options.Creds != nil {
		s.Creds = &storm.Credentials{Creds: maps.Clone(options.Creds.Creds), TopoOwner: options.Creds.TopoOwner}
	}
	return s, ctx.Err()
}

// newCode completes a submitted conf and topology, and checks the result. defaults is the conf of the topology's release of Storm.
func newCode(nimbus, defaults, submitted config.Conf, topo *storm.StormTopology, sub submission) (*model.Code, error) {
	saved, err := savedConf(defaults, submitted, topo, sub)
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	delete(saved, config.GustKafkaPositionPrompt)
	multisite.NoteSubmitted(saved, submitted)
	multisite.SetKafkaSettings(saved, nimbus, submitted, kafkaspout.In(topo))
	if err := replication.CompleteConf(nimbus, saved, topo); err != nil {
		return nil, err
	}
	user, err := topology.Normalize(saved, topo)
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	c, err := model.NewCode(saved, user)
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	return c, topology.CheckSize(saved, nimbus, c.User)
}

// validated returns the conf and the topology of a submit as this site is to run them.
func (i intake) validated(ctx context.Context, r rollout.Submit) (config.Conf, *storm.StormTopology, error) {
	n := i.n
	given, err := config.ParseJSON([]byte(r.Conf))
	if err != nil {
		return nil, nil, apierr.Invalid("The conf of topology %s is not valid: %v", r.Name, err)
	}
	if r.Topology != nil { // Storm's checks refuse a missing one.
		if err := n.multisite.CheckSettings(r.Name, given, r.Topology); err != nil {
			return nil, nil, err
		}
	}
	submitted, topo, err := n.admission.Validated(ctx, r.Name, multisite.ConfAtHome(given, n.cfg.Conf), r.Topology, n.blobs.Has)
	if err != nil {
		return nil, nil, err
	}
	return submitted, topo, n.checkNamedBlobs(ctx, submitted, topo)
}

// newTopology builds a new topology and checks it against the existing keyed states. home is the site to which it was submitted.
func (n *Nimbus) newTopology(ctx context.Context, sub submission, home string, c *model.Code, status storm.TopologyStatus) (*model.Submission, error) {
	if err := n.multisite.CheckOwner(home, sub.owner); err != nil {
		return nil, err
	}
	// Only the home knows whether this is an update, and which states the other sites have. A site part keeps the home's decisions.
	if home == n.cfg.Site.Name {
		delete(c.Conf, config.GustKafkaPositionContinued)
		markBacklog(c.Conf, sub.arrival.Replaces)
	}
	isSubmitAtHome := sub.arrival.Kind == update.Submitted && home == n.cfg.Site.Name
	sub.arrival.CannotEmpty = multisite.Wanted(c.Conf) && !isSubmitAtHome
	fit, err := n.replication.CheckStates(ctx, c, sub.arrival)
	if err != nil {
		return nil, err
	}
	t := &model.Topology{ID: sub.id}
	t.Base = &storm.StormBase{
		Name: sub.name, Status: status, NumWorkers: int32(c.Conf.Int(config.TopologyWorkers, 0)),
		ComponentExecutors: topology.ComponentExecutors(c.System), Owner: &sub.owner, Principal: &sub.principal,
		ComponentDebug: map[string]*storm.DebugOptions{},
	}
	t.Base.LaunchTimeSecs = new(int32(n.now().Unix()))
	if c.Conf.Has(config.TopologyVersion) {
		t.Base.TopologyVersion = new(c.Conf.String(config.TopologyVersion, ""))
	}
	if err := model.CheckBase(ctx, t.Base); err != nil {
		return nil, err
	}
	topology.SetDetours(c.Conf, nil) // Only this site's plan may set them.
	if multisite.Wanted(c.Conf) {
		if t.MultiSite, err = n.multisite.Plan(sub.id, sub.name, home, sub.placement, c, status == storm.TopologyStatus_ACTIVE); err != nil {
			return nil, err
		}
		t.Base.NumWorkers = multisite.Workers(c.Conf, t.MultiSite.Here)
	}
	t.SetCode(c)
	if err := n.multisite.CheckReleases(ctx, t); err != nil {
		return nil, err
	}
	return &model.Submission{ID: sub.id, State: t, Fit: fit}, n.replication.CheckOtherSites(ctx, t)
}

// markBacklog tells the workers whether their event-time windows begin with a backlog that is out of order. The spouts pause during an
// update, and the spouts of several sites start seconds apart.
func markBacklog(conf config.Conf, replaces bool) {
	delete(conf, config.GustWindowBacklog)
	if replaces || multisite.Wanted(conf) {
		conf[config.GustWindowBacklog] = true
	}
}

// reserve holds a topology name. If another submit holds it, reserve waits, because that submit may still fail.
func (n *Nimbus) reserve(ctx context.Context, name string) (free func(), err error) {
	for {
		free, other := n.model.Reserve(name)
		switch {
		case free != nil:
			return free, nil
		case other == nil:
			return nil, apierr.NameTaken(name)
		}
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// store stores a new topology. For a multi-site topology, it first checks the quota and allots the gateway's ports.
func (n *Nimbus) store(ctx context.Context, s *model.Submission) error {
	if s.State.MultiSite == nil {
		return n.writeTopology(ctx, s)
	}
	return n.multisite.Exclusive(func() error {
		if err := n.multisite.Allocate(s.State); err != nil {
			return err
		}
		if err := n.replication.ClaimName(ctx, s.State, s.HomeUser); err != nil {
			return err
		}
		return n.writeTopology(ctx, s)
	})
}

// writeTopology first writes the blobs, which no client sees yet, and then all znodes in one transaction. The topology exists from that
// transaction on. A crash before it leaves only unregistered blobs, which the next start deletes. With several Nimbuses, the blobs are
// registered and replicated in between, and the next leader's cleaner deletes those of an interrupted submit.
func (n *Nimbus) writeTopology(ctx context.Context, s *model.Submission) error {
	defer n.model.ExpectBlobs(s.ID)()
	owner := ""
	if n.guard.User(ctx) != "" { // For a site part, the caller is the gateway and not the owner.
		owner = s.State.Base.GetOwner()
	}
	registered, err := intake{n}.putBlobs(ctx, s, owner)
	if err != nil {
		return err
	}
	if err := n.register(ctx, s, registered); err != nil {
		return fmt.Errorf("store topology %s: %w", s.ID, err)
	}
	n.log.Info("topology submitted", zap.String("topology_id", s.ID), zap.String("storm_version", s.State.Code.User.GetStormVersion()))
	n.plugins.Notify(s.State.Name(), "activate", "submitTopology") // Storm reports both, even for an inactive topology.
	n.scheduling.Schedule()
	return nil
}

// register puts a topology into the cluster state and into the model, with no takeover in between.
func (n *Nimbus) register(ctx context.Context, s *model.Submission, blobsRegistered bool) error {
	n.storing.RLock()
	defer n.storing.RUnlock()
	err := n.election.AssertLeader()
	if err == nil && n.model.ByName(s.State.Name()) != nil { // a submit with an unknown outcome was stored after all
		err = apierr.NameTaken(s.State.Name())
	}
	if err != nil {
		n.catalog.Discard(s.ID)
		return err
	}
	if err := n.storeState(ctx, s, blobsRegistered); err != nil {
		return err
	}
	n.model.Put(s.State)
	return nil
}

// storeState writes the znodes of a new topology.
func (n *Nimbus) storeState(ctx context.Context, s *model.Submission, blobsRegistered bool) error {
	batch := n.clusterFor(s.State).Batch()
	if !blobsRegistered {
		for _, key := range s.Keys() {
			batch.AddBlob(key, n.self, 1)
		}
	}
	if err := n.credentials.Stage(ctx, batch, s); err != nil {
		n.catalog.Discard(s.ID)
		return err
	}
	if s.State.MultiSite != nil {
		sitestore.SetTopology(batch, &s.State.MultiSite.Record)
	}
	batch.MakeTopology(s.ID)
	batch.SetStorm(ctx, s.ID, s.State.Base)
	err := batch.Commit(ctx)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, cluster.ErrTooLarge):
		n.catalog.Discard(s.ID)
		return apierr.Invalid("Topology %s and its credentials cannot be stored: %v", s.State.Name(), err)
	case errors.Is(err, cluster.ErrOutcomeUnknown):
		return err // the blobs stay; Nimbus reads everything again when it has a connection
	case errors.Is(err, cluster.ErrUnreachable), errors.Is(err, cluster.ErrFenced): // nothing was written
		n.catalog.Discard(s.ID)
		return err
	}
	// The context may have ended while the write was in flight, so check whether it was applied.
	switch stored, readErr := n.settled(ctx, s.ID); {
	case readErr != nil:
		n.log.Error("cannot determine whether a topology was stored; reloading the cluster state", zap.String("topology_id", s.ID), zap.Error(readErr))
		n.election.Reload()
		return errors.Join(err, readErr, cluster.ErrOutcomeUnknown)
	case stored:
		n.log.Warn("write of a topology reported an error but happened", zap.String("topology_id", s.ID), zap.Error(err))
		return nil
	default:
		n.catalog.Discard(s.ID)
		return err
	}
}

// settled finds out whether a topology is in the cluster state. It syncs first, since this Nimbus's server may lag behind the ensemble.
func (n *Nimbus) settled(ctx context.Context, id string) (bool, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout)
	defer cancel()
	if err := n.cluster.Sync(ctx); err != nil {
		return false, err
	}
	base, err := n.cluster.Storm(ctx, id)
	return base != nil, err
}
