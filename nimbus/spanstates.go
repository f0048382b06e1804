// SPDX-License-Identifier: Apache-2.0

// Which components of a topology that spans sites have keyed state where. It is stored, since it counts most when that site is lost.
// And what slides of such components need beside others.

package nimbus

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// keyedEvery is how often spans are compared with the states, both in memory.
const keyedEvery = 500 * time.Millisecond

// componentOf is what the names of all states of a component have in common.
func componentOf(name stateapi.Name) stateapi.Name {
	component, _, _ := strings.Cut(name.Component, "/")
	return stateapi.Name{Topology: name.Topology, Owner: name.Owner, Component: component}
}

// keepKeyedNoted keeps this site's entry of each span true, until ctx ends. It runs apart from lookAtStates, which must not wait for a submit.
func (n *Nimbus) keepKeyedNoted(ctx context.Context) error {
	for clock.Wait(ctx, keyedEvery) == nil {
		places := n.places.Load()
		if places == nil || !n.Ready() {
			continue
		}
		for _, t := range n.model.all() {
			if t.span == nil || !t.readable() {
				continue
			}
			owner := t.code.conf.String(config.TopologySubmitterUser, "")
			keyed := t.span.Plan.Those(func(id string) bool {
				return places.components[componentOf(stateapi.Name{Topology: t.name(), Owner: owner, Component: id})]
			})
			if slices.Equal(keyed, t.span.Keyed[t.span.here]) {
				continue
			}
			if err := n.noteKeyed(ctx, t.id, t.span.here, keyed); err != nil && ctx.Err() == nil {
				n.log.Warn("components with keyed state are not noted, tried again", zap.String("topology_id", t.id), zap.Error(err))
			}
		}
	}
	return ctx.Err()
}

func (n *Nimbus) noteKeyed(ctx context.Context, id, site string, components []string) error {
	n.ordering.Lock()
	defer n.ordering.Unlock()
	return n.changeSpan(ctx, id, func(s *span.Span) {
		keyed := map[string][]string{}
		maps.Copy(keyed, s.Keyed)
		keyed[site] = components
		s.Keyed = keyed
	})
}

// nameStates tells gateway and supervisors which states are a span's, and what its conf wants for them.
func nameStates(s *span.Span, conf config.Conf) {
	s.Name, s.Owner, s.Copy = conf.String(config.TopologyName, ""), conf.String(config.TopologySubmitterUser, ""), span.CopyModeOf(conf)
}

// tenureOf says where a topology runs the task of a state: abroad is "" for this site, stamp a span.Span.Stamp. False: the state is of none of its tasks.
func (t *topologyState) tenureOf(d stateapi.Definition) (abroad, stamp string, ok bool) {
	if t == nil || !t.readable() || t.name() != d.Topology || t.code.conf.String(config.TopologySubmitterUser, "") != d.Owner {
		return "", "", false
	}
	if t.span == nil {
		_, ok = t.executorWith(d.Name)
		return "", "", ok
	}
	c, task, ok := t.span.TaskOf(d)
	if !ok {
		return "", "", false
	}
	if site := t.span.Plan.Placement.SiteOf(c, task); site != t.span.here {
		abroad = site
	}
	return abroad, t.span.Stamp(task), true
}

// leftFor is the site that has a newer state than a word's, or "". It outlasts the topology, whose successor is to be told.
func (n *Nimbus) leftFor(w replica.Word) string {
	switch abroad, stamp, ok := n.model.byName(w.Def.Topology).tenureOf(w.Def); {
	case ok && abroad != "" && stamp != "":
		return abroad
	case ok && abroad == "" && (stamp == "" || stamp == w.Came):
		return ""
	}
	return w.Left
}

// checkStale refuses a new topology whose task would begin from a state that its predecessor has left behind here.
func (n *Nimbus) checkStale(t *topologyState) error {
	for _, w := range n.placesNow().stale {
		abroad, stamp, ok := t.tenureOf(w.Def)
		if ok && abroad == "" && stamp == "" && !t.code.conf.Bool(config.GustStateTakeStale, false) && !w.Def.Dropped(t.code.conf.Strings(config.GustStateDrop)) {
			return invalid("The keyed state of %s, task %d, has gone to site %s with an earlier topology %s, and site %s has an older one. Run the task there with %s; "+
				"or set %s to go on from the older one; or remove that with gust state rm to begin anew",
				w.Def.Component, w.Def.Task, w.Left, t.name(), n.cfg.Site.Name, config.GustTopologySites, config.GustStateTakeStale)
		}
	}
	return nil
}

// addCopies completes a slide with what the gateway knows.
func (n *Nimbus) addCopies(ctx context.Context, t *topologyState, r *span.Slide) error {
	report, err := n.cluster.SiteReport(ctx)
	if err != nil || report.Stale {
		return err
	}
	for _, part := range report.Parts {
		if part.Topology == t.id && part.Stale {
			r.Away = append(r.Away, part.Site)
		}
		if part.Topology == t.id && part.Site == r.To {
			r.Copies = part.Copies
		}
	}
	return nil
}

// placeNext stores what the home's gateway has made of a placement, unless that has changed meanwhile.
func (n *Nimbus) placeNext(ctx context.Context, step span.Step) error {
	n.ordering.Lock()
	defer n.ordering.Unlock()
	t, next := n.model.byID(step.ID), step.Placement
	if t == nil || t.span == nil || t.span.Home != t.span.here {
		return unknownID(step.ID)
	}
	if now := t.span.Plan.Placement; next.Term != now.Term || next.Number != now.Number+1 {
		return nil
	}
	if err := n.checkGrowth(t, next.Final()); err != nil { // while the slide can still be given up
		return err
	}
	return n.place(ctx, t.id, next)
}
