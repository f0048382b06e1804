// SPDX-License-Identifier: Apache-2.0

// Passing requests to the other sites of a dataflow, and admitting theirs. internal/state/relay/sites.go describes the path.

package states

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// Sites is the part of the sites' znodes that this package uses.
type Sites interface {
	Report(ctx context.Context) (sitestore.Report, error)
	StreamEndpoint(ctx context.Context) (sitestore.StreamEndpoint, error)
}

// Gateway is what this package needs from package multisite.
type Gateway interface {
	FromGateway(ctx context.Context, proof []byte) error
	Peer(name string) (_ sites.Peer, known bool)
}

// findSites lists the sites of a running dataflow from its plan. For a topology that has ended, it relies on what they last reported.
func (s *Service) findSites(ctx context.Context, scope relay.Scope, _ struct{}) (relay.Spread, error) {
	here := s.cfg.Site
	t := s.running(scope)
	spread := relay.Spread{Scope: scope, Here: here}
	if isSitePart(scope) {
		return spread, nil
	}
	spread.Running = t != nil && t.Readable()
	switch {
	case here == "":
	case !spread.Running:
		var err error
		if spread.Sites, err = s.sitesWithStates(ctx, scope); err != nil {
			return spread, extension.WithCode(extension.Unavailable, err)
		}
	case t.IsDataflow() && t.MultiSite != nil:
		at := t.MultiSite.Plan.Placement
		spread.Sites = slices.DeleteFunc(slices.Clone(at.Members), func(site string) bool { return !at.Runs(site) })
	}
	slices.Sort(spread.Sites)
	spread.Sites = slices.Compact(spread.Sites)
	if slices.Equal(spread.Sites, []string{here}) {
		spread.Sites = nil
	}
	return spread, nil
}

func isSitePart(scope relay.Scope) bool { return stateapi.UserOf(scope.Owner) != scope.Owner }

// sitesWithStates returns the sites that have states of a topology of this home, unless those in this site show that it is no dataflow.
func (s *Service) sitesWithStates(ctx context.Context, scope relay.Scope) (names []string, _ error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return nil, err
	}
	records, err := s.records(ctx, scope)
	if err != nil || slices.ContainsFunc(records, func(w replica.SetRecord) bool { return w.Def.Encoder != stateapi.DataflowEncoder }) {
		return nil, err
	}
	if len(records) > 0 {
		names = append(names, s.cfg.Site)
	}
	report, err := s.Sites.Report(ctx)
	for _, h := range report.Holdings {
		if h.Home == s.cfg.Site && h.Topology == scope.Topology && h.For == "" && !h.Removed {
			names = append(names, h.Site)
		}
	}
	return names, err
}

// passOn sends an authorized request to another site.
func (s *Service) passOn(ctx context.Context, site string, r *relay.Request) (*relay.Answer, error) {
	switch _, known := s.Gateway.Peer(site); {
	case s.cfg.Site == "":
		return nil, relay.Errorf(extension.NotFound, "this cluster is not a site")
	case !known:
		return nil, relay.Errorf(extension.NotFound, "it is not a peer of site %s; see gust site ls", s.cfg.Site)
	case isSitePart(r.Scope):
		return nil, relay.Errorf(extension.Invalid, "only the home of topology %s reaches its states in other sites", r.Topology)
	}
	if t := s.Model.ByName(r.Topology); t != nil && t.Readable() && t.MultiSite != nil && t.StateOwner() != r.Owner {
		return nil, apierr.Denied(fmt.Sprintf("topology %s runs for another user, whose states the other sites have", r.Topology))
	}
	_, principal, err := s.Submitter(ctx, r.Topology)
	if err != nil {
		return nil, err
	}
	r.From = &relay.Origin{}
	if principal != "" {
		r.From.User = r.Owner
	}
	if r.Op == relay.CommitLoad().Name {
		if err := s.Replication.ClaimNameOf(ctx, s.cfg.Site, r.Topology, r.From.User); err != nil {
			return nil, err
		}
	}
	watched, stop := s.whileGatewayLasts(ctx)
	defer stop()
	answer, err := s.tunnel(site).Call(watched, r)
	if err != nil && extension.CodeOf(err) == "" {
		return nil, relay.Errorf(extension.Unavailable, "the connection has failed: %w", err)
	}
	return answer, err
}

func (s *Service) tunnel(site string) relay.Caller {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tunnels[site] == nil {
		s.tunnels[site] = relay.NewClient(func(ctx context.Context) (relay.Conn, error) { return s.dialSite(ctx, site) })
	}
	return s.tunnels[site]
}

func (s *Service) dialSite(ctx context.Context, site string) (relay.Conn, error) {
	endpoint, err := s.Sites.StreamEndpoint(ctx)
	if err != nil {
		return nil, extension.WithCode(extension.Unavailable, err)
	}
	conn, err := openTunnel(ctx, endpoint, site)
	if err != nil {
		return nil, extension.WithCode(cmp.Or(extension.CodeOf(err), extension.Unavailable), err)
	}
	return relay.OverStream(conn), nil
}

var errGatewayLost = errors.New("the gateway of the home site has stopped answering")

// whileGatewayLasts returns a context that ends when the site's gateway stops reporting or is replaced, for the same reason as whileRegistered.
func (s *Service) whileGatewayLasts(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		var first string
		for clock.Wait(ctx, registrationPoll) == nil {
			report, err := s.Sites.Report(ctx)
			endpoint, otherErr := s.Sites.StreamEndpoint(ctx)
			first = cmp.Or(first, endpoint.Token)
			if err == nil && otherErr == nil && (report.Stale || endpoint.Token != first) {
				cancel(errGatewayLost)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watching.Wait()
	}
}

// admitPeer is admit for a request that the gateway has received from another site. The audit log names that site and its user.
func (s *Service) admitPeer(ctx context.Context, r *relay.Request) (relay.Scope, error) {
	from := r.From
	if len(r.Topology) > maxName || len(r.Op) > maxName || len(from.Site) > maxName || len(from.User) > maxName {
		return r.Scope, relay.Errorf(extension.Invalid, "a name is longer than %d bytes", maxName)
	}
	peer, _ := s.Gateway.Peer(from.Site)
	user := peer.User
	if user == "" {
		var err error
		if user, err = s.PartOwner(ctx, from.Site, r.Topology); err != nil {
			return r.Scope, err
		}
	}
	scope := relay.Scope{Topology: r.Topology, Owner: stateapi.SiteOwner(from.Site, user)}
	t := s.Model.ByName(r.Topology)
	runs := t != nil && t.Readable() && t.MultiSite != nil && t.MultiSite.Home == from.Site && !t.AtHome()
	if runs {
		scope.Owner = t.StateOwner()
	}
	operation := fmt.Sprintf("%s for site %s", r.Op, from.Site)
	if from.User != "" {
		operation += " and its user " + from.User
	}
	if err := s.checkPeer(ctx, peer, r); err != nil {
		return scope, s.Refuse(ctx, operation, scope, err)
	}
	if _, err := s.admit(ctx, operation, scope); err != nil {
		return scope, err
	}
	if r.Op == relay.CommitLoad().Name && !runs { // Otherwise the commit is refused, and the name stays with its user.
		return scope, s.Replication.ClaimNameOf(ctx, from.Site, r.Topology, from.User)
	}
	return scope, nil
}

// checkPeer returns why a peer may not make a request.
func (s *Service) checkPeer(ctx context.Context, peer sites.Peer, r *relay.Request) error {
	if err := s.Gateway.FromGateway(ctx, r.From.Proof); err != nil {
		return err
	}
	switch {
	case !peer.May(sites.Run):
		return apierr.Denied(fmt.Sprintf("site %s may not run topologies in site %s, and so has no access to keyed state there", r.From.Site, s.cfg.Site))
	case !relay.CrossesSites(r.Op):
		return apierr.Denied(fmt.Sprintf("another site cannot ask for the operation %.100q", r.Op))
	case r.From.User == "" || r.Node != "": // A supervisor serves only the cut or load with the request's id, which nobody else knows.
		return nil
	}
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return extension.WithCode(extension.Unavailable, err)
	}
	err := s.Replication.CheckUserOf(ctx, r.From.Site, r.Topology, r.From.User)
	if invalid, ok := errors.AsType[*storm.InvalidTopologyException](err); ok {
		return apierr.Denied(invalid.Msg)
	}
	return err
}
