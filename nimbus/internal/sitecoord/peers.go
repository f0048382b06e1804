// SPDX-License-Identifier: Apache-2.0

// This file serves the operators' calls that change the site's peers. Package roster has the rules.

package sitecoord

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

const maxInvitationAge = 7 * 24 * time.Hour

// PeerService changes the roster.
type PeerService struct {
	Directory *roster.Directory
	Model     *model.Model
	// Report returns the gateway's last report, and Leading an error unless this Nimbus is the leader and has read its topologies.
	Report  func(context.Context) (sitestore.Report, error)
	Leading func() error
	Events  Events
}

// update passes the rules' refusals on to the caller as such.
func (s *PeerService) update(ctx context.Context, change func(*roster.Roster, sites.Config) error) error {
	if err := s.Leading(); err != nil {
		return err
	}
	return s.Directory.Update(ctx, func(r *roster.Roster, listed sites.Config) error {
		if err := change(r, listed); err != nil {
			return apierr.Invalid("%v", err)
		}
		return nil
	})
}

// gateway returns the report of a running gateway, with the addresses that other sites are to be given.
func (s *PeerService) gateway(ctx context.Context, addresses []string) (sitestore.Report, error) {
	current := s.Directory.Current()
	if current.Listed.Name == "" {
		return sitestore.Report{}, apierr.Invalid("This cluster is not a site, because Nimbus has no %s; run gust site init NAME, add its lines to "+
			"storm.yaml, restart Nimbus and start gust gateway", config.GustSiteName)
	}
	report, err := s.Report(ctx)
	switch {
	case err != nil:
		return report, err
	case report.Stale:
		return report, apierr.Invalid("Site %s has no running gateway; start gust gateway", current.Listed.Name)
	case report.Fingerprint == "":
		return report, apierr.Invalid("The gateway of site %s is too old for invitations; upgrade it", current.Listed.Name)
	case len(addresses) > 0:
		report.Addresses = addresses
	case len(current.Roster.Self.Addresses) > 0:
		report.Addresses = current.Roster.Self.Addresses
	}
	return report, nil
}

// Invite serves roster.InviteCall.
func (s *PeerService) Invite(ctx context.Context, order roster.InviteOrder) (roster.Invited, error) {
	if order.Valid <= 0 || order.Valid > maxInvitationAge {
		return roster.Invited{}, apierr.Invalid("An invitation is valid for up to %v, and not for %v", maxInvitationAge, order.Valid)
	}
	own, err := s.gateway(ctx, order.Addresses)
	if err != nil {
		return roster.Invited{}, err
	}
	now := time.Now()
	token := roster.Token{Site: own.Site, Addresses: own.Addresses, Fingerprint: own.Fingerprint, Secret: rand.Text(), Expires: now.Add(order.Valid).UnixMilli()}
	token.For = order.Name
	err = s.update(ctx, func(r *roster.Roster, _ sites.Config) error {
		if order.Name != "" && !r.IsBound() {
			return errors.New("the site's gateway is still starting, or is too old to check the name of an invitation")
		}
		return r.Invite(token, order.May, now)
	})
	if err != nil {
		return roster.Invited{}, err
	}
	return roster.Invited{Token: token.Text(), Addresses: token.Addresses, Expires: token.Expires, ID: token.ID()}, nil
}

// Invitations serves roster.InvitationsCall.
func (s *PeerService) Invitations(ctx context.Context, order roster.InvitationsOrder) (open []roster.OpenInvitation, err error) {
	err = s.update(ctx, func(r *roster.Roster, _ sites.Config) (err error) {
		if order.Withdraw != "" {
			err = r.Withdraw(order.Withdraw)
		}
		open = []roster.OpenInvitation{}
		for _, one := range r.Unused(time.Now()) {
			open = append(open, roster.OpenInvitation{ID: one.ID(), For: one.For, May: one.May, Expires: one.Expires})
		}
		return err
	})
	return open, err
}

// Join serves roster.JoinCall.
func (s *PeerService) Join(ctx context.Context, order roster.JoinOrder) (roster.Joined, error) {
	token, err := roster.ParseToken(order.Token)
	if err != nil {
		return roster.Joined{}, apierr.Invalid("%v", err)
	}
	own, err := s.gateway(ctx, order.Addresses)
	if err != nil {
		return roster.Joined{}, err
	}
	until := time.Now().Add(roster.JoinPatience)
	joining := roster.Joining{Token: token, May: order.May, Name: order.Name, Until: until.UnixMilli()}
	if err := s.update(ctx, func(r *roster.Roster, listed sites.Config) error { return r.BeginJoin(listed, joining, own.Addresses) }); err != nil {
		return roster.Joined{}, err
	}
	waiting, cancel := context.WithDeadline(ctx, until.Add(sites.Patience))
	defer cancel()
	if err := s.awaitJoin(waiting, token); err != nil {
		return roster.Joined{}, apierr.Invalid("Cannot join site %s: %v", token.Site, err)
	}
	return roster.Joined{Inviter: token.Site, Addresses: own.Addresses}, nil
}

func (s *PeerService) awaitJoin(ctx context.Context, token roster.Token) error {
	for {
		current := s.Directory.Current()
		switch j := current.Roster.Joining; {
		case j == nil && current.Roster.Self.Inviter == token.Site:
			return nil
		case j == nil || j.Token.Secret != token.Secret:
			return errors.New("another join has begun")
		case j.Refused:
			return errors.New(j.Failure)
		}
		select {
		case <-current.Outdated:
		case <-ctx.Done():
			return errors.New("this site's gateway has not reported the outcome; see its log")
		}
	}
}

// Grant serves roster.GrantCall.
func (s *PeerService) Grant(ctx context.Context, change roster.GrantChange) (granted roster.Granted, err error) {
	isChanged := false
	err = s.update(ctx, func(r *roster.Roster, listed sites.Config) error {
		before := r.Grants[change.Site]
		p, err := r.Grant(listed, change)
		isChanged = !reflect.DeepEqual(before, r.Grants[change.Site])
		granted = roster.Granted{Site: change.Site, May: p.Grants, Workers: p.Workers, MB: p.MB, User: p.User}
		if certificate, unlisted := roster.FirstCertificate(p.PEM); unlisted == nil {
			granted.Introducer = r.Members[p.Name].Introducer
			granted.Fingerprint = sites.Fingerprint(certificate)
		}
		return err
	})
	if err == nil && isChanged {
		why := fmt.Sprintf("an operator has changed the grants of site %s; it may now: %s", change.Summary(), roster.GrantList(granted.May))
		s.Events.Add(cluster.Event{Kind: cluster.SiteGrants, Why: why})
	}
	return granted, err
}

// Accept serves roster.AcceptCall.
func (s *PeerService) Accept(ctx context.Context, order roster.AcceptOrder) (roster.Granted, error) {
	var refusal error
	err := s.update(ctx, func(r *roster.Roster, listed sites.Config) error {
		refusal = r.Accept(listed, order.Site, order.Fingerprint)
		return refusal
	})
	if _, differs := errors.AsType[*roster.MismatchError](refusal); differs {
		s.Events.Add(cluster.Event{Kind: cluster.SiteRefused, Why: "an operator has compared fingerprints: " + refusal.Error()})
	}
	if err != nil {
		return roster.Granted{}, err
	}
	fingerprint, _ := roster.ParseFingerprint(order.Fingerprint) // Accept has checked it.
	why := fmt.Sprintf("an operator has accepted site %s with the certificate %s", order.Site, sites.ShortFingerprint(fingerprint))
	s.Events.Add(cluster.Event{Kind: cluster.SiteAccepted, Why: why})
	return s.Grant(ctx, roster.GrantChange{Site: order.Site})
}

// Covered serves roster.CoveredCall. It fails if the removal would.
func (s *PeerService) Covered(ctx context.Context, order roster.RemoveOrder) ([]string, error) {
	_, covered, err := s.remove(ctx, order.Site, s.Directory.Preview)
	return covered, err
}

// Remove serves roster.RemoveCall.
func (s *PeerService) Remove(ctx context.Context, order roster.RemoveOrder) (roster.Removed, error) {
	removed, covered, err := s.remove(ctx, order.Site, s.Directory.Update)
	if err != nil {
		return removed, err
	}
	why := "an operator has removed site " + order.Site
	if len(covered) > 0 {
		why += ", which covers " + roster.NameList(covered)
	}
	s.Events.Add(cluster.Event{Kind: cluster.SiteRemoved, Why: why})
	return removed, nil
}

// applier is the Update or the Preview of a roster.Directory.
type applier func(context.Context, func(*roster.Roster, sites.Config) error) error

// remove refuses while a topology has the site as a member, whose tuples and state would be stranded.
func (s *PeerService) remove(ctx context.Context, site string, apply applier) (removed roster.Removed, covered []string, err error) {
	if err := s.Leading(); err != nil {
		return removed, nil, err
	}
	var inUse []string
	for _, t := range s.Model.All() {
		if t.MultiSite == nil {
			continue
		}
		inUse = append(inUse, t.MultiSite.Plan.Placement.Members...)
		if site != t.MultiSite.Here && t.MultiSite.Plan.Placement.Has(site) {
			return removed, nil, apierr.Invalid("Site %s is a member of the topology %s, and may have its tuples or state; kill that first", site, t.Name())
		}
	}
	err = apply(ctx, func(r *roster.Roster, listed sites.Config) error {
		covered = r.KnownThrough(site)
		m, err := r.Remove(listed, site, inUse)
		if err != nil {
			return apierr.Invalid("%v", err)
		}
		covered = slices.DeleteFunc(covered, func(name string) bool { return r.Members[name].Name != "" })
		removed = roster.Removed{Site: site, Inviter: m.Inviter, Everywhere: m.Inviter == listed.Name}
		return nil
	})
	return removed, covered, err
}
