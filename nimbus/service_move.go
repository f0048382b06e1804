// SPDX-License-Identifier: Apache-2.0

// The call behind "gust move".

package nimbus

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// processor answers Storm's calls and gust's own.
func (n *Nimbus) processor() *storm.NimbusProcessor {
	p := storm.NewNimbusProcessor(n)
	move.Serve(p, n.moveAsked)
	balance.CopyCall().Serve(p, n.copyAsked)
	span.ShareCall().Serve(p, n.shareAsked)
	span.DeliveryCall().Serve(p, n.deliveryAsked)
	span.StepCall().Serve(p, n.stepAsked)
	span.SlideCall().Serve(p, n.slideWhenReady)
	span.WorkCall().Serve(p, n.workAsked)
	n.serveMonitor(p)
	return p
}

// moveAsked moves the executors that an operator names, one after the other. Those that are where they shall be stay.
func (n *Nimbus) moveAsked(ctx context.Context, r move.Request) ([]move.Moved, error) {
	t, err := n.named(r.Topology)
	if err != nil {
		return nil, err
	}
	left, err := executorsAsked(t, r)
	if err != nil {
		return nil, err
	}
	moved := []move.Moved{}
	for len(left) > 0 {
		if t = n.model.byID(t.id); t == nil {
			return nil, unknownName(r.Topology)
		}
		open := n.openSupervisors(r.To)
		if r.To != "" && len(open) == 0 {
			return nil, fmt.Errorf("no supervisor that takes work has the id or host %q", r.To)
		}
		if _, there := open[slotMap(t.assignment)[left[0]].node]; there && r.To != "" {
			left = left[1:]
			continue
		}
		m, err := planMove(t, left[0], n.placesNow().fitting(t, left[0], open), usedPorts(n.model.all()))
		if m.why = "an operator asked for it"; err == nil {
			err = n.move(ctx, m)
		}
		if err != nil && len(moved) > 0 {
			err = fmt.Errorf("%w; others have moved, see gust events", err)
		}
		if err != nil {
			return nil, fmt.Errorf("move task %d of %s: %w", left[0][0], t.components[left[0]], err)
		}
		moved = append(moved, move.Moved{
			Executors: m.executors, From: move.Place(place(t.assignment, m.from)),
			To: move.Place{Supervisor: m.to.node, Host: n.hostOf(m.to.node), Port: m.to.port},
		})
		left = slices.DeleteFunc(left, func(id storm.ExecutorID) bool { return slices.Contains(m.executors, id) })
	}
	return moved, nil
}

// executorsAsked lists the executors that a request names; none is an error.
func executorsAsked(t *topologyState, r move.Request) ([]storm.ExecutorID, error) {
	var found []storm.ExecutorID
	if site, id := t.siteAndComponent(r.Component); site != "" {
		if r.Component = id; site != t.span.here {
			return nil, fmt.Errorf("site %s moves its own tasks; this is site %s, and gust slide takes tasks between sites", site, t.span.here)
		}
	}
	for _, id := range t.executors {
		if t.components[id] == r.Component || id[0] <= int64(r.Task) && int64(r.Task) <= id[1] {
			found = append(found, id)
		}
	}
	switch {
	case r.Component != "" && r.Task != 0:
		return nil, errors.New("a move names either a component or a task")
	case len(found) > 0:
		return found, nil
	case r.Component != "":
		return nil, fmt.Errorf("topology %s runs no component %q", r.Topology, r.Component)
	}
	return nil, fmt.Errorf("topology %s has no task %d", r.Topology, r.Task)
}
