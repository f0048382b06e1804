// SPDX-License-Identifier: Apache-2.0

// The calls that kill, activate, deactivate, rebalance and debug a topology.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// KillTopology kills a topology after its message timeout.
func (n *Nimbus) KillTopology(ctx context.Context, name string) error {
	return n.KillTopologyWithOpts(ctx, name, &storm.KillOptions{})
}

// KillTopologyWithOpts stops a topology's spouts now and removes it after the wait.
func (n *Nimbus) KillTopologyWithOpts(ctx context.Context, name string, options *storm.KillOptions) error {
	t, err := n.named(ctx, name)
	if err != nil {
		return err
	}
	r := lifecycle.Request{Event: lifecycle.Kill}
	if options != nil {
		r.WaitSecs = options.WaitSecs
	}
	why := "by " + intake{n}.Caller(ctx)
	if t.IsDataflow() && t.MultiSite != nil {
		// A kill does not depend on the statistics. Without them, only the workers' logs say what was left.
		if f, _ := n.health.Flow(ctx, monitor.Query{ID: t.ID}); f.Dataflow != nil && f.Dataflow.Undelivered() != "" {
			why += fmt.Sprintf("; %.1000s", f.Dataflow.Undelivered())
		}
	}
	if err := n.transitName(ctx, t, r); err != nil {
		if next := n.model.ByVersionID(t.ID); next != nil && next.ID != t.ID { // An update has switched since the lookup.
			return apierr.Refuse("topology %s has been updated just now; kill it again", name)
		}
		return err
	}
	n.events.AddRoutine(cluster.Event{Kind: cluster.TopologyKilled, Topology: t.ID, Why: why})
	entry := &storm.LSTopoHistory{TopologyID: t.ID, TimeStamp: n.now().Unix(), Users: logUsers(t.Code.Conf), Groups: logGroups(t.Code.Conf)}
	if err := n.history.add(entry); err != nil {
		n.log.Warn("cannot add a killed topology to the history", zap.String("topology_id", t.ID), zap.Error(err))
	}
	return nil
}

// Activate starts the spouts of a topology.
func (n *Nimbus) Activate(ctx context.Context, name string) error {
	return n.turn(ctx, name, lifecycle.Activate)
}

// Deactivate stops the spouts of a topology.
func (n *Nimbus) Deactivate(ctx context.Context, name string) error {
	return n.turn(ctx, name, lifecycle.Inactivate)
}

func (n *Nimbus) turn(ctx context.Context, name string, event lifecycle.Event) error {
	t, err := n.named(ctx, name)
	if err != nil {
		return err
	}
	return n.transitName(ctx, t, lifecycle.Request{Event: event})
}

// Rebalance reschedules a topology after the wait, with the worker and executor counts, conf and resources that the options give.
func (n *Nimbus) Rebalance(ctx context.Context, name string, options *storm.RebalanceOptions) error {
	t, err := n.named(ctx, name)
	if err != nil {
		return err
	}
	if options, err = sitecoord.WithSiteCounts(t, options); err != nil {
		return err
	}
	checked, err := n.checkRebalance(ctx, t, options)
	if err != nil {
		return err
	}
	if err := n.scheduling.CheckRebalance(ctx, t.ID, checked); err != nil {
		return err
	}
	return n.transitName(ctx, t, lifecycle.Request{Event: lifecycle.Rebalance, Rebalance: checked})
}

// checkRebalance returns the options as they may be applied.
func (n *Nimbus) checkRebalance(ctx context.Context, t *model.Topology, options *storm.RebalanceOptions) (*storm.RebalanceOptions, error) {
	checked := storm.RebalanceOptions{}
	if options != nil {
		checked = *options
	}
	if checked.Principal = nil; n.guard.User(ctx) != "" { // Storm's Nimbus rewrites the blobs as this principal.
		checked.Principal = new(authz.CallerOf(ctx).Principal)
	}
	if err := admission.AdaptToDataflow(t, &checked); err != nil {
		return nil, err
	}
	plain := storm.RebalanceOptions{NumExecutors: maps.Clone(checked.NumExecutors)}
	maps.DeleteFunc(plain.NumExecutors, func(key string, _ int32) bool {
		site, _ := t.SiteAndComponent(key)
		return site != ""
	})
	if err := topology.CheckRebalance(t.Name(), t.Code.User, &plain); err != nil {
		return nil, err
	}
	if checked.GetNumWorkers() < 0 {
		return nil, apierr.Invalid("Number of workers must not be negative, it is %d", *checked.NumWorkers)
	}
	if t.MultiSite != nil {
		if checked.GetTopologyConfOverrides() != "" || len(checked.TopologyResourcesOverrides) > 0 {
			return nil, apierr.Invalid("Topology %s spans sites, which all keep the conf and the resources of its submit; submit it again", t.Name())
		}
		if err := n.multisite.CheckQuota(t, checked.GetNumWorkers()); err != nil {
			return nil, err
		}
	}
	if checked.GetTopologyConfOverrides() != "" {
		text, err := n.checkOverrides(ctx, t, *checked.TopologyConfOverrides)
		if err != nil {
			return nil, err
		}
		n.warnOfIgnored(t, &checked)
		checked.TopologyConfOverrides = &text
	}
	if len(checked.TopologyResourcesOverrides) > 0 {
		if err := n.admission.CheckResources(t, checked.TopologyResourcesOverrides, checked.GetTopologyConfOverrides()); err != nil {
			return nil, err
		}
	}
	n.dropIdleOverrides(t, &checked)
	asked := *t.Base // the base after the rebalance, which still includes the options
	asked.TopologyActionOptions = &storm.TopologyActionOptions{RebalanceOptions: &checked}
	asked.ComponentExecutors = map[string]int32{}
	maps.Copy(asked.ComponentExecutors, t.Base.ComponentExecutors)
	maps.Copy(asked.ComponentExecutors, checked.NumExecutors)
	if err := model.CheckBase(ctx, &asked); err != nil {
		return nil, err
	}
	return &checked, nil
}

// checkOverrides checks conf overrides like a submitted conf, and returns what may be applied. Storm does not check them, so a
// rebalance could store what a submit refuses.
func (n *Nimbus) checkOverrides(ctx context.Context, t *model.Topology, text string) (string, error) {
	overrides, err := config.ParseJSON([]byte(text))
	if err != nil {
		return "", apierr.Invalid("The conf overrides for topology %s are not valid: %v", t.Name(), err)
	}
	for _, key := range n.admission.FixedKeys() {
		delete(overrides, key)
	}
	// Only the overrides are validated key by key, because the rules apply to a submitted conf and the saved one is normalized.
	if err := cmp.Or(config.ValidateTopology(overrides), config.ValidateOwn(overrides)); err != nil {
		return "", apierr.AsInvalid(err)
	}
	merged := config.Merge(t.Code.Conf, overrides)
	if key := config.StormMessagingNettyAuthentication; merged.Bool(key, false) != t.Code.Conf.Bool(key, false) {
		return "", apierr.Invalid("A rebalance cannot change %s: the workers' secret and engines are chosen when a topology is submitted", key)
	}
	if key := config.StormMessagingNettyTlsEnable; merged.Bool(key, false) != t.Code.Conf.Bool(key, false) &&
		(t.MultiSite != nil || t.Code.Conf.Has(config.GustTopologyEngines)) {
		return "", apierr.Invalid("A rebalance cannot change %s, because Go workers and gateways keep their connections; submit the topology again", key)
	}
	if err := n.admission.CheckWhole(merged, t.Code.User, n.blobs.Has); err != nil {
		return "", err
	}
	if err := replication.CheckSettings(overrides, t.Code); err != nil {
		return "", err
	}
	if err := (intake{n}).checkOverrides(ctx, t, merged); err != nil {
		return "", err
	}
	if err := n.checkNamedBlobs(ctx, overrides, storm.NewStormTopology()); err != nil {
		return "", err
	}
	if _, _, err := n.plugins.Validate(ctx, t.Name(), merged, t.Code.User); err != nil {
		return "", err
	}
	c, err := model.NewCode(merged, t.Code.User)
	if err != nil {
		return "", apierr.AsInvalid(err)
	}
	if _, err := n.engines.ForRebalance(t.ID, c); err != nil {
		return "", err
	}
	checked, err := overrides.JSON()
	if err != nil {
		return "", apierr.AsInvalid(err)
	}
	return string(checked), nil
}

// applyOverrides rewrites a topology's blobs with the overrides of a rebalance. It is called within model.Model.Change.
func (n *Nimbus) applyOverrides(ctx context.Context, id string, options *storm.RebalanceOptions) error {
	t := n.model.ByID(id)
	if t == nil || !t.Readable() {
		return nil
	}
	c, err := n.overridden(t, options)
	if err != nil {
		return err
	}
	confBlob, codeBlob, err := c.Encode(ctx, cluster.FormatOf(n.cfg.Conf))
	if err != nil {
		return err
	}
	confChanged, codeChanged := changedBlobs(t.Code, c)
	if codeChanged {
		err = n.catalog.Rewrite(ctx, model.CodeKey(id), codeBlob)
	}
	if err == nil && confChanged {
		err = n.catalog.Rewrite(ctx, model.ConfKey(id), confBlob)
	}
	if err != nil {
		return err
	}
	// No topology can change meanwhile, so this waits only briefly for a standby.
	if _, err := n.blobsync.Await(ctx, []string{model.CodeKey(id), model.ConfKey(id)}, 1, 0); err != nil {
		return err
	}
	n.model.Update(id, func(t model.Topology) model.Topology {
		t.SetCode(c)
		return t
	})
	return nil
}

// Debug switches the sampling of tuples into the event log, for one component or for the whole topology.
func (n *Nimbus) Debug(ctx context.Context, name, component string, enable bool, percentage float64) error {
	t, err := n.named(ctx, name)
	if err != nil {
		return err
	}
	if enable && t.IsDataflow() {
		return apierr.Invalid("Topology %s is a dataflow, which sends no tuples to event loggers", t.Name())
	}
	key := cmp.Or(component, t.ID)
	return n.model.Change(t.ID, func(t *model.Topology) error {
		if t == nil {
			return apierr.UnknownName(name)
		}
		base := *t.Base
		base.ComponentDebug = withDebug(base.ComponentDebug, key, enable, max(0, min(100, percentage)))
		if err := model.CheckBase(ctx, &base); err != nil {
			return err
		}
		return n.scheduling.WriteBase(ctx, t.ID, &base)
	})
}

// withDebug adds a debug option as Storm does: percentages add up, and switching off keeps the percentage.
func withDebug(old map[string]*storm.DebugOptions, key string, enable bool, percentage float64) map[string]*storm.DebugOptions {
	out := maps.Clone(old)
	if out == nil {
		out = map[string]*storm.DebugOptions{}
	}
	sum := 0.0
	if before := out[key]; before != nil {
		sum = before.GetSamplingpct()
	}
	if enable {
		sum += percentage
	}
	out[key] = &storm.DebugOptions{Enable: &enable, Samplingpct: &sum}
	return out
}

// named finds a topology by name for a call that changes it, which only the leader may do.
func (n *Nimbus) named(ctx context.Context, name string) (*model.Topology, error) {
	if err := n.election.AssertLeader(); err != nil {
		return nil, err
	}
	if t := admitted(ctx, n.model.BySiteName(name)); t != nil {
		return t, nil
	}
	return nil, apierr.UnknownName(name)
}

// transitName applies an event to a topology that a client named.
func (n *Nimbus) transitName(ctx context.Context, t *model.Topology, r lifecycle.Request) error {
	if err := n.rollout.CheckIdle(t); err != nil && r.Event != lifecycle.Kill {
		return err
	}
	err := n.multisite.Order(ctx, t, func() error { return n.scheduling.Transition(ctx, t.ID, r) }, func(o *multisite.Order) { sitecoord.AddToOrder(o, r) })
	if _, gone := errors.AsType[*storm.NotAliveException](err); gone {
		return apierr.UnknownName(t.Name())
	}
	if err == nil {
		n.notify(t.Name(), r.Event)
	}
	return err
}
