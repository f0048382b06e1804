// SPDX-License-Identifier: Apache-2.0

// The answers that cover several topologies, without those that the caller may not see.

package guard

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/clusterview"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/thrift/monitor"
)

// Narrowed returns a handler whose answers have passed through narrow, which must not change what the answer shares with other calls.
func Narrowed[A any](g *Guard, do func(context.Context, monitor.Query) (A, error), narrow func(A, func(id string) bool) A,
) func(context.Context, monitor.Query) (A, error) {
	if !g.Authorizes() {
		return do
	}
	return func(ctx context.Context, q monitor.Query) (A, error) {
		answer, err := do(ctx, q)
		if err != nil {
			return answer, err
		}
		return narrow(answer, g.Seen(ctx)), nil
	}
}

// Overview keeps the topologies that are seen, their problems, and the problems of the site.
func Overview(o monitor.Overview, seen func(id string) bool) monitor.Overview {
	o.Topologies = slices.DeleteFunc(slices.Clone(o.Topologies), func(t monitor.Topology) bool { return !seen(t.ID) })
	o.Problems = slices.DeleteFunc(slices.Clone(o.Problems), func(p monitor.Problem) bool { return p.Topology != "" && !seen(p.Topology) })
	return o
}

// Marks keeps only the status of a topology that is not seen, because getClusterInfo shows that too.
func Marks(m monitor.Marks, seen func(id string) bool) monitor.Marks {
	all := m.Topologies
	m.Topologies = make(map[string]monitor.Mark, len(all))
	for id, mark := range all {
		if id != "" && !seen(id) {
			mark = monitor.Mark{Status: mark.Status}
		}
		m.Topologies[id] = mark
	}
	return m
}

// Usages keeps the workers of the topologies that are seen.
func Usages(u monitor.Usages, seen func(id string) bool) monitor.Usages {
	u.Workers = slices.DeleteFunc(slices.Clone(u.Workers), func(w monitor.WorkerUsage) bool { return !seen(w.Topology) })
	return u
}

// Events returns the events of the site and of the topologies that the caller may see.
func (g *Guard) Events(ctx context.Context, _ struct{}) ([]cluster.Event, error) {
	events, err := g.Store.Events(ctx)
	seen := g.Seen(ctx)
	return slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Topology != "" && !seen(e.Topology) }), err
}

// States returns the keyed states that the caller owns, which outlive their topologies, and those of the running topologies that the
// caller may see.
func (g *Guard) States(ctx context.Context, _ struct{}) ([]stateview.Line, error) {
	lines, err := stateview.Read(ctx, g.Store)
	if err != nil || g.Allows(ctx, authz.Administer, nil) {
		return lines, err
	}
	seen := g.Seen(ctx)
	return slices.DeleteFunc(lines, func(l stateview.Line) bool {
		t := g.Model.ByName(l.Topology)
		running := t != nil && t.Code.Submitter() == l.Owner
		return (l.Owner == "" || l.Owner != g.User(ctx)) && (!running || !seen(t.ID))
	}), nil
}

// Sites returns the gateway's report without the topologies that the caller may not see.
func (g *Guard) Sites(ctx context.Context, _ struct{}) (sitestore.Report, error) {
	report, err := sitestore.New(g.Store).Report(ctx)
	clusterview.Narrow(&report, g.Seen(ctx))
	return report, err
}
