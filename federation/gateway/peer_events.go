// SPDX-License-Identifier: Apache-2.0

// This file reports the changes of the site's peers, and what other sites have tried in vain, in the log, the audit log and the events.
//
// Other sites decide how often that happens, and a site keeps only its latest events. So each accepted peer has a quota of events, and all
// other senders share one. What exceeds a quota is counted, and reported in one event later.

package gateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// A sender causes up to eventBurst events at once, and then one in each eventPause.
	eventBurst = 64
	eventPause = 10 * time.Minute
	// refusalPause is how long an equal refusal is not reported again.
	refusalPause = 24 * time.Hour
	// maxRefusals limits the refusals that are remembered for that.
	maxRefusals = 4096
	// otherSites is the sender that stands for all sites that are not accepted.
	otherSites = "sites that are not accepted"
)

// peerEvents holds the events that Nimbus has yet to record. The zero value is ready for use.
type peerEvents struct {
	mu       sync.Mutex
	queued   []multisite.Notice
	quotas   map[string]*eventQuota // by sender
	refusals map[string]time.Time   // when each text was last reported
}

type eventQuota struct {
	limit   *rate.Limiter
	skipped int
}

// isRepeated reports whether a refusal has been reported recently, and otherwise remembers it.
func (e *peerEvents) isRepeated(why string, now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if now.Sub(e.refusals[why]) < refusalPause {
		return true
	}
	if e.refusals == nil || len(e.refusals) >= maxRefusals {
		e.refusals = map[string]time.Time{}
	}
	e.refusals[why] = now
	return false
}

// add queues an event, and reports whether it is within the sender's quota. This site itself is the sender "", and has none.
func (e *peerEvents) add(sender string, n multisite.Notice, now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.quotas == nil {
		e.quotas = map[string]*eventQuota{}
	}
	if e.quotas[sender] == nil {
		e.quotas[sender] = &eventQuota{limit: rate.NewLimiter(rate.Every(eventPause), eventBurst)}
	}
	if quota := e.quotas[sender]; sender != "" && !quota.limit.AllowN(now, 1) {
		quota.skipped++
		return false
	}
	e.queued = append(e.queued[max(len(e.queued)+1-cluster.MaxEvents, 0):], n)
	return true
}

// take returns the queued events, and the counts of skipped ones that are due.
func (e *peerEvents) take(now time.Time) []multisite.Notice {
	e.mu.Lock()
	defer e.mu.Unlock()
	due := e.queued
	e.queued = nil
	for sender, quota := range e.quotas {
		if quota.skipped == 0 {
			continue
		}
		if quota.limit.AllowN(now, 1) {
			why := fmt.Sprintf("%d more changes and refusals that came from %s have no event; see the gateway's audit log", quota.skipped, sender)
			due = append(due, multisite.Notice{Kind: string(cluster.SiteRefused), Why: why})
			quota.skipped = 0
		}
	}
	return due
}

func eventKindOf(change roster.Change) cluster.EventKind {
	return map[roster.Change]cluster.EventKind{
		roster.Introduced: cluster.SiteIntroduced, roster.Accepted: cluster.SiteAccepted, roster.CertificateChanged: cluster.SiteCertificate,
		roster.TakenOut: cluster.SiteRemoved, roster.Refused: cluster.SiteRefused,
	}[change]
}

// announce reports what a site has caused. from is "" for what this site has done itself.
func (g *Gateway) announce(from string, notices ...roster.Notice) {
	sender := from
	if p, known := g.known.Load().peers[from]; p.Unaccepted || !known {
		sender = otherSites
	}
	if from == "" {
		sender = ""
	}
	now := time.Now()
	for _, n := range notices {
		isRefusal := n.Kind == roster.Refused
		if isRefusal && g.peerEvents.isRepeated(n.Why, now) {
			continue
		}
		kind := string(eventKindOf(n.Kind))
		for _, site := range n.Sites {
			g.Audit.Record(audit.Entry{User: cmp.Or(sender, g.cfg.Site.Name), Operation: kind, Subject: site, Allowed: !isRefusal, Reason: n.Why})
		}
		if g.peerEvents.add(sender, multisite.Notice{Kind: kind, Why: n.Why}, now) {
			g.Log.Info("a change of the site's peers was made or refused", zap.String("kind", kind), zap.String("why", n.Why))
		}
	}
}

// noteUnknownSite reports a refused connection in the name of a removed site. The text has nothing else that the caller chooses, not even its
// address, so there is one event for each such site in refusalPause.
func (g *Gateway) noteUnknownSite(names []string) {
	at := slices.IndexFunc(names, g.directory.Current().Roster.WasRemoved)
	if at < 0 {
		return
	}
	why := fmt.Sprintf("refused a connection in the name of site %s, which has been taken out", names[at])
	g.announce(otherSites, roster.Notice{Kind: roster.Refused, Sites: []string{names[at]}, Why: why})
}

// sendPeerEvents has Nimbus record the queued events, until ctx ends.
func (g *Gateway) sendPeerEvents(ctx context.Context) {
	for clock.WaitTick(ctx, viewInterval) == nil {
		for _, notice := range g.peerEvents.take(time.Now()) {
			g.recordNotice(ctx, notice)
		}
	}
}
