// SPDX-License-Identifier: Apache-2.0

// Step 6 in several sites. Only a member's Nimbus knows when its workers die, so it looks at them as the home does at its own. It stores
// what it finds in its record of the topology, from where the gateways carry it into the home's site report.

package rollout

import (
	"context"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
)

// reportFor is how long a member reports a death or a rollback at least, so that one of the home's site reports has it.
const reportFor = 2 * sitestore.ReportInterval

// membersTrouble is the home's look at the members. reachable is false if it cannot hear all that have tasks.
func (c *Controller) membersTrouble(ctx context.Context, t *model.Topology) (found trouble, reachable bool) {
	m, err := c.membersOf(ctx, t, t)
	if err != nil {
		return trouble{why: err.Error()}, false
	}
	found = trouble{why: absentAmong(m.parts)}
	for _, p := range m.parts {
		if p.Trouble.Why != "" {
			found = worse(found, trouble{why: fmt.Sprintf("in site %s, %s", p.Site, p.Trouble.Why), fatal: p.Trouble.Fatal})
		}
	}
	return found, true
}

// anySiteHasTuples reports whether the statistics of any site show a tuple. The home may run no spout, and its windows may still wait for
// their input.
func (c *Controller) anySiteHasTuples(ctx context.Context, t *model.Topology) bool {
	all, err := c.Statistics.AllSites(ctx, t)
	if err != nil {
		return false // The answer only words the verdict, which must not wait for it.
	}
	return spoutTotals(t, all.Topology, stats.AllTime).Emitted > 0 || countCompletions(t, all.Topology, false) > 0
}

// needsWatch reports whether t, which may be nil, is a site part that is being converted or judged.
func needsWatch(t *model.Topology) bool {
	return t != nil && t.MultiSite != nil && (t.MultiSite.Judged || t.MultiSite.Conversion != nil)
}

// watchParts starts a watch for each site part that needs one and has none.
func (c *Controller) watchParts(ctx context.Context, watches *sync.WaitGroup) {
	for _, t := range c.Model.All() {
		if !needsWatch(t) {
			continue
		}
		if _, taken := c.watched.LoadOrStore(t.ID, true); !taken {
			watches.Go(func() {
				defer c.Wake() // This Nimbus may have become the leader again.
				defer c.watched.Delete(t.ID)
				c.watchPart(ctx, t.ID)
			})
		}
	}
}

// watchPart reports on a site part until it is healthy and the home must have its verdict, or until this Nimbus no longer leads.
func (c *Controller) watchPart(ctx context.Context, id string) {
	d := &driver{Controller: c, id: id, began: c.Now(), since: map[string]time.Time{}}
	for pause := healthPoll; clock.Wait(ctx, pause) == nil && c.Leader.Ready(); {
		t := c.Model.ByID(id)
		if !needsWatch(t) {
			return
		}
		pause = healthPoll
		step := d.reportPart
		if t.MultiSite.Conversion != nil {
			step = d.convertPart
		}
		if err := step(ctx, t); err != nil && ctx.Err() == nil {
			c.Log.Warn("a step of another site's update has failed; retrying", zap.String("topology_id", id), zap.Error(err))
			pause = retryPause
		}
	}
}

func (d *driver) reportPart(ctx context.Context, t *model.Topology) error {
	found, longest := trouble{why: "its blobs are not readable"}, admitWithin
	if t.Readable() {
		window := d.seconds(t, config.GustUpdateHealthySecs, healthySecs)
		longest += window + d.seconds(t, config.GustUpdateDeadlineSecs, deadlineSecs)
		now, err := d.Statistics.Local(ctx, t)
		if err != nil {
			return err
		}
		if found, err = multiSiteStepsOf(t).partTrouble(ctx, d, t, now, window); err != nil {
			return err
		}
	}
	if well := d.lasted("well", found.why == ""); found.why == "" && d.rollbacks > 0 && well < reportFor {
		return nil
	}
	next := multisite.Trouble{Why: fmt.Sprintf("%.*s", monitor.LongestReason, found.why), Fatal: found.fatal}
	if judged := found.why != "" || d.Now().Sub(d.began) < longest; next != t.MultiSite.Trouble || !judged {
		return d.MultiSite.ReportTrouble(ctx, t.ID, next, judged)
	}
	return nil
}
