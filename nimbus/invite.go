// SPDX-License-Identifier: Apache-2.0

// What comes before a slide: its target gets the share, and says that it has room. Only then does a task stop where it runs.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
)

const (
	// invitePatience is how long a target may take to fetch a share.
	invitePatience = 2 * time.Minute
	// fullPatience outlasts a count of slots that is on its way here.
	fullPatience = 3 * cluster.SiteReportEvery
	// keyedPatience outlasts the news that a state was opened, which takes a second or two to come here.
	keyedPatience = 15 * time.Second
	gustProvider  = "io.github.guststream.state.KeyValueStateProvider"
)

// slideWhenReady is slideAsked once the target can run the tasks. Each round rehearses the slide, which tells of a refusal.
func (n *Nimbus) slideWhenReady(ctx context.Context, r span.Slide) (none span.Slid, _ error) {
	if t := cmp.Or(n.model.byID(r.Topology), n.bySiteName(r.Topology)); t != nil {
		if site, id := t.siteAndComponent(r.Component); site != "" && cmp.Or(r.From, site) == site {
			r.From, r.Component = site, id
		}
	}
	n.awaitKeyed(ctx, r)
	rehearsal, asked := r, time.Now()
	var fullFor time.Duration // in pauses, not by the clock: while the machine stands still, no count comes nearer
	for rehearsal.DryRun = true; ; {
		slid, err := n.slideAsked(ctx, rehearsal)
		if err != nil || r.DryRun {
			return slid, err
		}
		ready, full, err := n.invite(ctx, slid.ID, r)
		switch {
		case err != nil:
			return none, err
		case ready:
			return n.slideAsked(ctx, r)
		case !full:
			fullFor = 0
		case fullFor >= fullPatience:
			return none, invalid("Site %s has no free slot; no task of topology %s has moved", r.To, r.Topology)
		default:
			fullFor += retryPause
		}
		if time.Since(asked) > invitePatience {
			return none, invalid("Site %s is not ready for topology %s yet, and no task has moved; see gust site ls, and try again", r.To, r.Topology)
		}
		if err := clock.Wait(ctx, retryPause); err != nil {
			return none, err
		}
	}
}

// awaitKeyed keeps the slide of a component that has just begun to work from being refused for having no state. A fail-over names none, and waits for nothing.
func (n *Nimbus) awaitKeyed(ctx context.Context, r span.Slide) {
	for asked := time.Now(); r.Component != "" && time.Since(asked) < keyedPatience; {
		t := cmp.Or(n.model.byID(r.Topology), n.bySiteName(r.Topology))
		if t == nil || !t.readable() || t.span == nil || t.code.conf.String(config.TopologyStateProvider, gustProvider) != gustProvider {
			return
		}
		if _, err := t.span.Slide(t.span.here, r); !errors.Is(err, span.ErrNoState) || clock.Wait(ctx, keyedEvery) != nil {
			return
		}
	}
}

// invite makes the target of a slide a member, and says whether that is ready, or has no slot. Tasks of a site that is away wait for nothing.
func (n *Nimbus) invite(ctx context.Context, id string, r span.Slide) (ready, full bool, _ error) {
	here := n.cfg.Site.Name
	if r.To == here {
		return true, false, nil
	}
	report, err := n.cluster.SiteReport(ctx)
	if err != nil {
		return false, false, err
	}
	n.ordering.Lock()
	defer n.ordering.Unlock()
	t := n.model.byID(id)
	if t == nil {
		return false, false, unknownID(id)
	}
	at, slots := t.span.Plan.Placement, report.Terms[r.To].Slots
	switch _, up := report.Terms[r.From]; {
	case r.From != "" && r.From != here && !up:
		return true, false, nil
	case !at.Has(r.To):
		return false, false, n.place(ctx, id, t.span.Invite(r.To))
	case !slices.ContainsFunc(report.Parts, func(p span.Part) bool { return p.Topology == id && p.Site == r.To && p.Placement != "" }):
		return false, false, nil
	}
	return at.Runs(r.To) || slots != nil && *slots > 0, slots != nil && *slots == 0, nil
}
