// SPDX-License-Identifier: Apache-2.0

// The preparation of a slide: the target site fetches its site part and confirms that it has room, before any task is stopped.

package sitecoord

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

const (
	// inviteTimeout is how long the target may take to fetch its site part.
	inviteTimeout = 2 * time.Minute
	// fullTimeout is how long the target may report no free slot. It exceeds the time that a newer report takes to arrive.
	fullTimeout = 3 * sitestore.ReportInterval
	// statefulTimeout exceeds the second or two that Nimbus takes to learn of a new keyed state.
	statefulTimeout = 15 * time.Second
	// inviteRetry is the wait between two checks of whether the target is ready.
	inviteRetry = time.Second
	// maxRequest limits the bytes of multisite.Slide.Request, which is stored.
	maxRequest = 64
	// gustProvider is the class of gust's own state provider.
	gustProvider = "io.github.guststream.state.KeyValueStateProvider"
)

// Slide slides tasks to another site as soon as that site can run them. While it waits, it repeats a dry run, so that a refusal is
// reported at once.
func (co *Coordinator) Slide(ctx context.Context, r multisite.Slide) (none multisite.Slid, _ error) {
	if len(r.Request) > maxRequest {
		return none, apierr.Invalid("The request id of a slide has at most %d bytes", maxRequest)
	}
	if t := cmp.Or(co.Model.ByID(r.Topology), co.Model.BySiteName(r.Topology)); t != nil {
		if site, id := t.SiteAndComponent(r.Component); site != "" && cmp.Or(r.From, site) == site {
			r.From, r.Component = site, id
		}
	}
	co.awaitStateful(ctx, r)
	dryRun, asked := r, time.Now()
	var fullFor time.Duration // This adds up the waits and not the clock, because no report arrives while the machine is paused.
	dryRun.DryRun = true
	for {
		slid, err := co.slide(ctx, dryRun)
		if err != nil || r.DryRun {
			return slid, err
		}
		if co.hasAnswered(slid.ID, r) {
			return slid, nil
		}
		ready, lack, err := co.invite(ctx, slid.ID, r)
		switch {
		case err != nil:
			return none, err
		case ready:
			return co.slide(ctx, r)
		case lack == "":
			fullFor = 0
		case fullFor >= fullTimeout:
			return none, apierr.Invalid("Site %s %s; no task of topology %s has moved", r.To, lack, r.Topology)
		default:
			fullFor += inviteRetry
		}
		if time.Since(asked) > inviteTimeout {
			return none, apierr.Invalid("Site %s is not ready for topology %s yet, and no task has moved; see gust site ls, and try again", r.To, r.Topology)
		}
		if err := clock.Wait(ctx, inviteRetry); err != nil {
			return none, err
		}
	}
}

// hasAnswered reports whether the placement for a request has been stored already, possibly by an earlier leader.
func (co *Coordinator) hasAnswered(id string, r multisite.Slide) bool {
	t := co.Model.ByID(id)
	return t != nil && t.MultiSite.Answered != nil && t.MultiSite.Answered.Request == r.Request
}

// awaitStateful waits briefly until a component that has only just started is known to have keyed state, because its slide would be
// refused before that. A failover names no component, and does not wait.
func (co *Coordinator) awaitStateful(ctx context.Context, r multisite.Slide) {
	for asked := time.Now(); r.Component != "" && time.Since(asked) < statefulTimeout; {
		t := cmp.Or(co.Model.ByID(r.Topology), co.Model.BySiteName(r.Topology))
		if t == nil || !t.Readable() || t.MultiSite == nil {
			return
		}
		c, _ := t.MultiSite.Plan.Component(r.Component) // The slide reports an unknown one.
		if !c.KeepsFields && t.Code.Conf.String(config.TopologyStateProvider, gustProvider) != gustProvider {
			return
		}
		if _, err := t.MultiSite.Slide(t.MultiSite.Here, r); !errors.Is(err, multisite.ErrNoState) || clock.Wait(ctx, statefulEvery) != nil {
			return
		}
	}
}

// invite makes the target of a slide a member, and reports whether it is ready, or what it lacks. A slide from an unreachable site
// is always ready.
func (co *Coordinator) invite(ctx context.Context, id string, r multisite.Slide) (ready bool, lack string, _ error) {
	here := co.cfg.Site.Name
	if r.To == here {
		return true, "", nil
	}
	report, err := co.Sites.Report(ctx)
	if err != nil {
		return false, "", err
	}
	co.mu.Lock()
	defer co.mu.Unlock()
	t := co.Model.ByID(id)
	if t == nil {
		return false, "", apierr.UnknownID(id)
	}
	at, slots := t.MultiSite.Plan.Placement, report.Terms[r.To].Slots
	switch _, up := report.Terms[r.From]; {
	case r.From != "" && r.From != here && !up:
		return true, "", nil
	case !at.Has(r.To):
		return false, "", co.place(ctx, id, t.MultiSite.Invite(r.To))
	case !slices.ContainsFunc(report.Parts, func(p multisite.Part) bool { return p.Topology == id && p.Site == r.To && p.Placement != "" }):
		return false, "", nil
	}
	lack = report.Terms[r.To].Room.Lacks(t.MultiSite.Plan, r, t.Code.Requests, t.Base.ComponentExecutors)
	if !at.Runs(r.To) && slots != nil && *slots == 0 {
		lack = "has no free slot"
	}
	return lack == "" && (at.Runs(r.To) || slots != nil), lack, nil
}
