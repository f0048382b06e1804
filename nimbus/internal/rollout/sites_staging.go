// SPDX-License-Identifier: Apache-2.0

// The members' part of step 2: they check the next version and fetch its files while the old workers still run.

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// refusalFor is how long a site may refuse the next version. It tries again every two seconds.
const refusalFor = 10 * time.Second

// awaitStaging announces the pending version to its sites. It returns "" once they have its files, and an error if one refuses it. An
// automatic rollback does not wait, because its pause has already begun.
func (d *driver) awaitStaging(ctx context.Context, t *model.Topology, v *model.Versions) (waiting string, _ error) {
	if t.MultiSite == nil || v.Next.Kind == update.Reverted {
		return "", nil
	}
	if err := d.MultiSite.Announce(ctx, t.ID, d.next); err != nil {
		return err.Error(), nil //nolint:nilerr // it is repeated
	}
	report, err := d.Sites.Report(ctx)
	if err != nil {
		return err.Error(), nil //nolint:nilerr // it is repeated
	}
	if waiting, err = d.awaitReleases(ctx, t, &report); waiting != "" || err != nil {
		return waiting, err
	}
	fetching, refusal := stagingIn(&report, d.next.MultiSite)
	if d.lasted("refused", refusal != "") >= refusalFor {
		return "", errors.New(refusal)
	}
	if len(fetching) > 0 {
		return "sending its files to " + listOf(fetching), nil
	}
	return "", nil
}

// awaitReleases waits until the releases of the reachable members of both versions are known. It then repeats the checks of step 1, which
// let an unknown release pass. After the limit, it gives up only for a site with tasks of the next version.
func (d *driver) awaitReleases(ctx context.Context, t *model.Topology, report *sitestore.Report) (waiting string, _ error) {
	next := d.next.MultiSite.Plan.Placement
	unknown := unknownReleases(report, slices.Concat(t.MultiSite.Plan.Placement.Members, next.Members))
	waited := d.lasted("unknown releases", len(unknown) > 0)
	if len(unknown) > 0 && waited <= silenceFor {
		return "site " + unknown[0] + " has not reported its release yet", nil
	}
	if i := slices.IndexFunc(unknown, next.Runs); i >= 0 {
		return "", fmt.Errorf("site %s is connected, but has not reported its release within %v; "+
			"check that it has accepted this site and lets it run topologies", unknown[i], silenceFor)
	}
	m, _ := membersIn(report, t.MultiSite, next) // The switch deals with an unreachable site.
	return "", cmp.Or(m.checkOlder(next), d.MultiSite.CheckReleases(ctx, d.next))
}

// unknownReleases returns the reachable sites whose terms do not show their release. Terms are empty from the start of a link until the
// site's first view arrives. A site of an older release reports no protocol, but it grants run if it can be a member.
func unknownReleases(report *sitestore.Report, names []string) (unknown []string) {
	if report.Stale {
		return nil
	}
	for _, site := range names {
		terms, heard := report.Terms[site]
		known := terms.Run || terms.Protocol > 0
		if heard && !known {
			unknown = append(unknown, site)
		}
	}
	return unknown
}

// stagingIn returns the sites that are yet to stage a version, and the refusal of one that would run tasks. Nothing waits for a site that
// is unreachable, which the switch deals with, or for one of an older release, which fetches the files after the switch.
// awaitReleases has dealt with the sites whose release is unknown.
func stagingIn(report *sitestore.Report, next *model.MultiSite) (fetching []string, refusal string) {
	status := map[string]multisite.Staging{}
	for _, s := range report.Staging {
		if s.ID == next.ID {
			status[s.Site] = s
		}
	}
	for _, site := range next.Plan.Placement.Neighbours(next.Here) {
		s := status[site]
		switch {
		case report.Stale, report.Terms[site].Protocol < multisite.RegionsProtocol, s.Done:
		case s.Refused == "":
			fetching = append(fetching, "site "+site)
		case next.Plan.Placement.Runs(site):
			fetching = append(fetching, "site "+site)
			refusal = fmt.Sprintf("site %s refuses it: %s", site, s.Refused)
		}
	}
	return fetching, refusal
}
