// SPDX-License-Identifier: Apache-2.0

// Operators' commands. The site that executes one records it as an order, and the other members then apply that order.

package sitecoord

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/storm"
)

// Order runs do. For a multi-site topology it then stores a new order, which note fills in, so that the other sites do the same.
func (co *Coordinator) Order(ctx context.Context, t *model.Topology, do func() error, note func(*multisite.Order)) error {
	if t.MultiSite == nil {
		return do()
	}
	co.mu.Lock()
	defer co.mu.Unlock()
	if err := do(); err != nil {
		return err
	}
	err := co.changeRecord(ctx, t.ID, func(s *multisite.Record) {
		s.Order.Number, s.Order.Site = max(s.Order.Number+1, co.Now().UnixMilli()), t.MultiSite.Here
		note(&s.Order)
	})
	if err != nil {
		return fmt.Errorf("the command took effect in this site but could not be recorded for the other sites; repeat it: %w", err)
	}
	return nil
}

// AddToOrder adds an operator's request to an order.
func AddToOrder(o *multisite.Order, r lifecycle.Request) {
	switch r.Event {
	case lifecycle.Kill:
		o.Kill = &storm.KillOptions{WaitSecs: r.WaitSecs}
	case lifecycle.Rebalance:
		sum := storm.RebalanceOptions{WaitSecs: r.Rebalance.WaitSecs, NumExecutors: map[string]int32{}}
		for _, one := range []*storm.RebalanceOptions{o.Rebalance, r.Rebalance} {
			if one != nil {
				sum.NumWorkers = cmp.Or(one.NumWorkers, sum.NumWorkers)
				maps.Copy(sum.NumExecutors, one.NumExecutors)
			}
		}
		o.Rebalance, o.Rebalanced = &sum, o.Number
	default:
		o.Active, o.Draining = r.Event == lifecycle.Activate, false
	}
}

// changeRecord stores a change to a multi-site record that does not affect the placement. It does nothing if the topology has been
// removed. The caller holds mu.
func (co *Coordinator) changeRecord(ctx context.Context, id string, change func(*multisite.Record)) error {
	return co.Model.Change(id, func(t *model.Topology) error {
		if t == nil {
			return nil
		}
		next := *t.MultiSite
		change(&next.Record)
		if err := co.writeRecord(ctx, &next.Record); err != nil {
			return err
		}
		co.Model.Update(id, func(t model.Topology) model.Topology {
			t.MultiSite = &next
			return t
		})
		return nil
	})
}

// writeRecord stores the record of a multi-site topology. It is called within model.Model.Change.
func (co *Coordinator) writeRecord(ctx context.Context, record *multisite.Record) error {
	batch := co.Store.Batch()
	sitestore.SetTopology(batch, record)
	return batch.Commit(ctx)
}

// applyOrder applies another site's order if it overrides the stored one. It stores the order last, so the call can be repeated
// after an error or a crash.
func (co *Coordinator) applyOrder(ctx context.Context, id string, o multisite.Order) error {
	co.mu.Lock()
	defer co.mu.Unlock()
	t := co.Model.ByID(id)
	if t == nil || !o.Overrides(t.MultiSite.Order) {
		return nil
	}
	// An order from the far future would block all of this site's own orders.
	if o.Kill == nil && (o.Number > co.Now().AddDate(0, 0, 1).UnixMilli() || o.Rebalanced > o.Number) {
		return apierr.Invalid("The order of site %s lies in the future; compare the clocks", o.Site)
	}
	if o.Replaced { // This comes first, because the gateway deletes the buffers of a topology that has ended without it.
		if err := co.changeRecord(ctx, id, func(s *multisite.Record) { s.Order.Replaced = true }); err != nil {
			return err
		}
	}
	if err := co.catchUp(ctx, t, o); err != nil {
		return err
	}
	return co.changeRecord(ctx, id, func(s *multisite.Record) { s.Order = o })
}

// catchUp performs the parts of an order that this site has not performed yet.
func (co *Coordinator) catchUp(ctx context.Context, t *model.Topology, o multisite.Order) error {
	if o.Kill != nil {
		return co.Scheduling.Transition(ctx, t.ID, lifecycle.Request{Event: lifecycle.Kill, WaitSecs: o.Kill.WaitSecs})
	}
	if o.Levels != nil && !reflect.DeepEqual(o.Levels, t.MultiSite.Order.Levels) {
		maps.DeleteFunc(o.Levels.NamedLoggerLevel, func(_ string, level *storm.LogLevel) bool { return level == nil })
		if err := co.Store.SetLogConfig(ctx, t.ID, o.Levels); err != nil {
			return err
		}
	}
	if o.Draining {
		return co.beginDrain(ctx, t.ID)
	}
	turn := lifecycle.Inactivate
	if o.Active {
		turn = lifecycle.Activate
	}
	if err := co.Scheduling.Transition(ctx, t.ID, lifecycle.Request{Event: turn}); err != nil || o.Rebalanced <= t.MultiSite.Order.Rebalanced {
		return err
	}
	checked, err := co.Intake.CheckRebalance(ctx, t, o.Rebalance)
	if err != nil {
		return err
	}
	return co.Scheduling.Transition(ctx, t.ID, lifecycle.Request{Event: lifecycle.Rebalance, Rebalance: checked})
}

// Exclusive runs do while no multi-site topology is being stored, placed or given an order. It must not be called within
// model.Model.Change.
func (co *Coordinator) Exclusive(do func() error) error {
	co.mu.Lock()
	defer co.mu.Unlock()
	return do()
}
