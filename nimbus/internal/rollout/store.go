// SPDX-License-Identifier: Apache-2.0

// Reading and writing the histories, which are the children of one znode.

package rollout

import (
	"context"
	"errors"
	"fmt"
	"regexp"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// historyDir has a child for the name of each topology that has been updated. Only the daemons may read it.
const historyDir = "/gust-versions"

// Load reads the histories into the model, and marks the topologies whose workers must not start yet. A new leader calls it before it puts
// these topologies into the model. Some of them may be nil.
func (c *Controller) Load(ctx context.Context, topologies []*model.Topology) error {
	names, err := c.Store.Nodes().SortedChildren(ctx, historyDir)
	if err != nil {
		return err
	}
	var all []*model.Versions
	held := map[string]bool{}
	reserve := znode.NewReserve(znode.MaxPayload)
	for _, name := range names {
		v, changes, err := znode.ReadListed[*model.Versions](ctx, c.Store.Nodes(), historyDir+"/"+name, reserve)
		switch {
		case changes == 0 && err != nil:
			return err
		case changes == 0:
		case err != nil || v == nil || v.Name != name || len(v.List) == 0:
			c.Log.Error("the history of a topology is not readable; keeping the blobs of its versions", zap.String("topology", name), zap.Error(err))
			c.retainAll(name)
		default:
			all, held[v.Current().ID] = append(all, v), v.Current().Status == update.Stopping || v.Current().Unconverted != ""
		}
	}
	for _, t := range topologies {
		if t != nil {
			t.Held = held[t.ID] || t.MultiSite != nil && t.MultiSite.Conversion != nil
		}
	}
	c.Model.LoadVersions(all)
	return nil
}

// retainAll protects the blobs of all topologies that have had a name from the cleaner.
func (c *Controller) retainAll(name string) {
	own := regexp.MustCompile(`^` + regexp.QuoteMeta(name) + `-\d+-\d+$`)
	for _, key := range c.Blobs.Keys() {
		if id, ok := model.TopologyOfKey(key); ok && own.MatchString(id) {
			c.Model.Retain(id)
		}
	}
}

// errChanged means that a step has started from a topology or a history that has changed since.
var errChanged = errors.New("the topology has changed meanwhile; try again")

// change runs do within model.Model.Change, if this Nimbus leads and a topology still has the history was, which may be nil.
func (c *Controller) change(id string, was *model.Versions, do func(t *model.Topology) error) error {
	return c.Model.Change(id, func(t *model.Topology) error {
		if err := c.Leader.AssertLeader(); err != nil {
			return err
		}
		if t == nil || c.Model.VersionsOf(t) != was {
			return errChanged
		}
		return do(t)
	})
}

// commit stores a history together with what the batch holds. If the outcome is unknown, the model is loaded again.
func (c *Controller) commit(ctx context.Context, batch *cluster.Batch, v *model.Versions) error {
	batch.Nodes().SetJSON(historyDir, v.Name, v)
	err := c.Store.Commit(ctx, batch)
	switch {
	case errors.Is(err, cluster.ErrTooLarge):
		return apierr.Invalid("it cannot be stored: %v", err)
	case errors.Is(err, cluster.ErrOutcomeUnknown), err != nil && ctx.Err() != nil:
		c.Leader.Reload()
		return errors.Join(err, cluster.ErrOutcomeUnknown)
	}
	return err
}

// save commits a history and then puts it into the model. It is called within change.
func (c *Controller) save(ctx context.Context, batch *cluster.Batch, v *model.Versions) error {
	if err := c.commit(ctx, batch, v); err != nil {
		return err
	}
	c.Model.SetVersions(v.Name, v)
	return nil
}

// forget removes the history of a topology that has ended. The cleaner then removes the blobs of its versions.
func (c *Controller) forget(ctx context.Context, v *model.Versions) {
	id := v.Current().ID
	err := c.Model.Change(id, func(t *model.Topology) error {
		if _, newer := c.Model.WithVersions(v.Name); t != nil || newer != nil || c.Model.IsRetained(id) || !c.Leader.Ready() {
			return nil
		}
		if err := c.Store.Nodes().RemoveChild(ctx, historyDir, v.Name); err != nil {
			return err
		}
		c.Model.SetVersions(v.Name, nil)
		if next := v.Pending(); next != nil {
			c.addEvent(cluster.UpdateGivenUp, id, fmt.Sprintf("version %d: the topology was killed", next.Number))
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		c.Log.Warn("cannot remove the history of an ended topology; retrying", zap.String("topology_id", id), zap.Error(err))
	}
}

func (c *Controller) addEvent(kind cluster.EventKind, id, why string) {
	c.Log.Info("versions: "+string(kind), zap.String("topology_id", id), zap.String("why", why))
	c.Events.Add(cluster.Event{Kind: kind, Topology: id, Why: why})
}

// historyOf returns a copy of a topology's history v that may be changed. If v is nil, the topology is its own first version.
func historyOf(t *model.Topology, v *model.Versions) *model.Versions {
	if v != nil {
		return v.Clone()
	}
	client := ""
	if t.Readable() {
		client = clientMark(t.Code)
	}
	return &model.Versions{Name: t.Name(), List: []model.Version{{
		Origin: 1,
		Number: 1, ID: t.ID, Kind: update.Submitted, Time: int64(t.Base.GetLaunchTimeSecs()) * 1000, By: t.Base.GetOwner(), Status: update.Running,
		Client: client,
	}}}
}
