// SPDX-License-Identifier: Apache-2.0

// Separating the users of one home site. Outside the home's supervisors, the name of a keyed state does not include the user who
// submitted its topology. Each site therefore reserves a topology's name for that user for as long as such state exists.

package replication

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// maxUserBytes limits the name of a user, which a peer chooses.
const maxUserBytes = 1024

// CheckHomeUser refuses a multi-site topology that would get the keyed state of another user of its home. user is "" if the home does
// not distinguish users.
func (rc *Controller) CheckHomeUser(ctx context.Context, t *model.Topology, user string) error {
	return rc.CheckUserOf(ctx, t.MultiSite.Home, t.Name(), user)
}

// CheckUserOf is CheckHomeUser for a name whose topology need not run.
func (rc *Controller) CheckUserOf(ctx context.Context, home, name, user string) error {
	if user == "" {
		return nil
	}
	if len(user) > maxUserBytes {
		return apierr.Invalid("The name of the owner of topology %s has more than %d bytes", name, maxUserBytes)
	}
	here := rc.cfg.SiteName
	former, err := rc.Sites.HomeUser(ctx, home, name)
	if err != nil || former == "" || former == user {
		return err
	}
	report, err := rc.Sites.Report(ctx)
	if err != nil {
		return err
	}
	for _, h := range slices.Concat(rc.currentSnapshot().holdings, report.Holdings) {
		wouldGet := h.For == here || h.Site == here && (h.For != "" || home != here)
		if wouldGet && h.Home == home && h.Topology == name && !h.Removed {
			return apierr.Invalid("Site %s has keyed state of a topology %s that belongs to the user %s of site %s; choose another name, or submit it as that user",
				h.Site, name, former, home)
		}
	}
	return nil
}

// ClaimName reserves a multi-site topology's name for a user of its home, if CheckHomeUser permits that.
func (rc *Controller) ClaimName(ctx context.Context, t *model.Topology, user string) error {
	return rc.ClaimNameOf(ctx, t.MultiSite.Home, t.Name(), user)
}

// ClaimNameOf is ClaimName for a name whose topology need not run.
func (rc *Controller) ClaimNameOf(ctx context.Context, home, name, user string) error {
	if err := rc.CheckUserOf(ctx, home, name, user); err != nil || user == "" {
		return err
	}
	return rc.Sites.SetHomeUser(ctx, home, name, user)
}
