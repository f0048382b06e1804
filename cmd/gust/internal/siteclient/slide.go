// SPDX-License-Identifier: Apache-2.0

// This file waits for a slide to complete.

package siteclient

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// FollowTimeout is how long AwaitSlide waits for the other sites to adopt a new placement.
const FollowTimeout = 2 * time.Minute

// ReadReport returns the latest report of this site's gateway.
type ReadReport func(context.Context) (sitestore.Report, error)

// AwaitSlide waits for a slide that Nimbus has accepted. If the tasks have keyed state, the slide has so far only been
// announced, and AwaitSlide first waits until the state has reached the target site and the final placement is in force.
// It then waits until every reachable member has adopted that placement. It fails if the commits of one of them wait for a lost site.
//
// AwaitSlide only reads reports. The daemons carry out the slide, so it continues if the command is interrupted.
func AwaitSlide(ctx context.Context, slid multisite.Slid, read ReadReport) (err error) {
	if slid.Placement.Bringing != nil {
		if slid.Placement, err = awaitStates(ctx, read, slid); err != nil {
			return err
		}
	}
	report, err := awaitMembers(ctx, read, slid)
	if err != nil {
		return fmt.Errorf("the new placement is in force and tuples are buffered for it, but %w; see gust site ls, or slide the tasks back", err)
	}
	for _, p := range report.Parts {
		if p.Topology == slid.ID && !p.Stale && p.Awaits != "" {
			return fmt.Errorf("the tasks have moved, but the commits in site %[1]s need its standby %[2]s, which is unreachable; "+
				"if %[2]s will not return, name another site or none in %[3]s of %[1]s, and restart its gateway", p.Site, p.Awaits, config.GustSiteStandby)
		}
	}
	return nil
}

// awaitStates waits until the keyed state of an announced slide has been transferred, and returns the resulting placement.
func awaitStates(ctx context.Context, read ReadReport, slid multisite.Slid) (multisite.Placement, error) {
	announced, next := slid.Placement, slid.Placement.Final()
	for {
		report, err := read(ctx)
		if err != nil {
			return next, err
		}
		own, held := ownPart(report, slid.ID)
		switch {
		case report.Stale:
			return next, errors.New("this site's gateway is not reporting; the slide continues when it is back, see gust events")
		case !held:
			return next, fmt.Errorf("topology %s has ended", slid.ID)
		case own.Brought == announced.Version():
			_, err := fmt.Sscanf(own.Placement, "%d.%d", &next.Term, &next.Number)
			return next, err
		case own.Placement != announced.Version() && own.Copied != announced.Version() && announced.ReachedBy(own.Placement):
			return next, fmt.Errorf("the slide was cancelled: %s", own.Why)
		}
		if err := clock.Wait(ctx, time.Second/2); err != nil {
			return next, fmt.Errorf("stopped waiting, but the slide continues (see gust events): %w", err)
		}
	}
}

// ownPart returns the reporting site's own part of a topology.
func ownPart(report sitestore.Report, id string) (multisite.Part, bool) {
	for _, p := range report.Parts {
		if p.Topology == id && p.Site == report.Site {
			return p, true
		}
	}
	return multisite.Part{}, false
}

// awaitMembers waits until every member with a current report has adopted the slide's placement, or a later one. It returns
// the report that shows this.
func awaitMembers(ctx context.Context, read ReadReport, slid multisite.Slid) (sitestore.Report, error) {
	for asked := time.Now(); ; {
		report, err := read(ctx)
		if err != nil {
			return report, err
		}
		if report.Stale {
			return report, errors.New("this site's gateway is not reporting")
		}
		var late []string
		for _, p := range report.Parts {
			if p.Topology != slid.ID || p.Stale || slid.Placement.ReachedBy(p.Placement) || p.Placement == "" && len(p.Tasks) == 0 {
				continue
			}
			late = append(late, p.Site)
			if p.Refused != "" && slid.Placement.Runs(p.Site) {
				return report, fmt.Errorf("site %s refuses: %q", p.Site, p.Refused)
			}
		}
		if late == nil {
			return report, nil
		}
		if time.Since(asked) > FollowTimeout || clock.Wait(ctx, time.Second) != nil {
			return report, fmt.Errorf("these sites have not adopted it yet: %s", strings.Join(late, ", "))
		}
	}
}
