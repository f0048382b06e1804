// SPDX-License-Identifier: Apache-2.0

// What operators do to a topology that spans sites: noted for the other sites where it is done, and obeyed where it is heard of.

package nimbus

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/storm"
)

// ordered does something to a topology and, where that spans sites, makes what note says of it the newest order.
func (n *Nimbus) ordered(ctx context.Context, t *topologyState, do func() error, note func(*span.Order)) error {
	if t.span == nil {
		return do()
	}
	n.ordering.Lock()
	defer n.ordering.Unlock()
	if err := do(); err != nil {
		return err
	}
	err := n.changeSpan(ctx, t.id, func(s *span.Span) {
		s.Order.Number, s.Order.Site = max(s.Order.Number+1, n.now().UnixMilli()), t.span.here
		note(&s.Order)
	})
	if err != nil {
		return fmt.Errorf("done in this site, but the others will not hear of it; do it again: %w", err)
	}
	return nil
}

// noteRequest adds an operator's request to an order.
func noteRequest(o *span.Order, r lifecycle.Request) {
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
		o.Active = r.Event == lifecycle.Activate
	}
}

// changeSpan stores a change that leaves the placement as it is, unless the topology has been removed meanwhile. The caller holds ordering.
func (n *Nimbus) changeSpan(ctx context.Context, id string, change func(*span.Span)) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	t := n.model.byID(id)
	if t == nil {
		return nil
	}
	next := *t.span
	change(&next.Span)
	batch := n.cluster.Batch()
	batch.SetSpan(&next.Span)
	if err := batch.Commit(ctx); err != nil {
		return err
	}
	n.model.update(id, func(t topologyState) topologyState {
		t.span = &next
		return t
	})
	return nil
}

// obey does here what another site's order has beyond the own one. After an error it may be called again.
func (n *Nimbus) obey(ctx context.Context, id string, o span.Order) error {
	n.ordering.Lock()
	defer n.ordering.Unlock()
	t := n.model.byID(id)
	if t == nil || !o.Overrides(t.span.Order) {
		return nil
	}
	// Own orders must be able to come after it.
	if o.Kill == nil && (o.Number > n.now().AddDate(0, 0, 1).UnixMilli() || o.Rebalanced > o.Number) {
		return invalid("The order of site %s lies in the future; compare the clocks", o.Site)
	}
	if err := n.catchUp(ctx, t, o); err != nil {
		return err
	}
	return n.changeSpan(ctx, id, func(s *span.Span) { s.Order = o })
}

func (n *Nimbus) catchUp(ctx context.Context, t *topologyState, o span.Order) error {
	if o.Kill != nil {
		return n.transit(ctx, t.id, lifecycle.Request{Event: lifecycle.Kill, WaitSecs: o.Kill.WaitSecs})
	}
	if o.Levels != nil && !reflect.DeepEqual(o.Levels, t.span.Order.Levels) {
		maps.DeleteFunc(o.Levels.NamedLoggerLevel, func(_ string, level *storm.LogLevel) bool { return level == nil })
		if err := n.cluster.SetLogConfig(ctx, t.id, o.Levels); err != nil {
			return err
		}
	}
	turn := lifecycle.Inactivate
	if o.Active {
		turn = lifecycle.Activate
	}
	if err := n.transit(ctx, t.id, lifecycle.Request{Event: turn}); err != nil || o.Rebalanced <= t.span.Order.Rebalanced {
		return err
	}
	checked, err := n.checkRebalance(ctx, t, o.Rebalance)
	if err != nil {
		return err
	}
	return n.transit(ctx, t.id, lifecycle.Request{Event: lifecycle.Rebalance, Rebalance: checked})
}
