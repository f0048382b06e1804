// SPDX-License-Identifier: Apache-2.0

// This file ships a site part between two sites whose Nimbuses authorize their callers.

package gateway

import (
	"context"
	"errors"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// authorize restarts a site with logins, ACLs, and a gateway that is an administrator.
func (s *site) authorize(t *testing.T) {
	t.Helper()
	s.stop()
	s.StopNimbus()
	s.Conf = config.Merge(config.Merge(s.Conf, digesttest.Conf(t, "storm", "ann", "bob")), config.Conf{
		config.NimbusAuthorizer: authz.AuthorizerPackage + "SimpleACLAuthorizer", config.NimbusAdmins: []any{"storm"},
		config.StormBlobstoreAclValidationEnabled: true,
	})
	s.StartNimbus(t, nil)
	cfg, err := ConfigFrom(s.Conf, s.Dir, nimbustest.Host)
	testbed.Must(t, err)
	deps, way := s.gateway.Deps, leader.Config{Seeds: []string{s.Addr()}, RPC: digesttest.Login(t, "storm")}
	deps.Nimbus = func(ctx context.Context) (*leader.Nimbus, error) { return leader.Dial(ctx, way) }
	deps.Identity, err = sites.LoadIdentity(cfg.Site)
	testbed.Must(t, err)
	s.gateway = New(cfg, deps)
	s.stop = nimbustest.Background(t, "gateway", s.gateway.Run)
}

func TestSitePartsPassBetweenSitesWithAuthorizers(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	eu.authorize(t)
	us.authorize(t)
	as := func(s *site, user string) *storm.NimbusClient {
		return storm.NewNimbusClient(digesttest.Dial(t, s.Addr(), user, ""))
	}
	ann, admin := as(eu, "ann"), as(us, "storm")
	putBlob(t, ann, "model", "of ann")
	id := nimbustest.Submit(t, ann, "words", config.Conf{
		config.GustTopologySites: map[string]any{"count": "us"}, config.TopologyBlobstoreMap: map[string]any{"model": map[string]any{}},
	}, nimbustest.WordCount(1, 1, 1))
	var summary *storm.TopologySummary
	nimbustest.Until(t, "the site part", func() bool {
		summary, _ = admin.GetTopologySummary(t.Context(), id)
		return summary != nil
	})
	key := id + ".shipped.model"
	meta, err := admin.GetBlobMeta(t.Context(), key)
	testbed.Must(t, err)
	if got := getBlob(t, admin, key); got != "of ann" || authz.BlobRights(meta.Settable.Acl, summary.GetOwner())&authz.BlobRead == 0 {
		t.Errorf("the blob is %q with %v, and the owner is %s", got, meta.Settable, summary.GetOwner())
	}
	_, err = as(us, "bob").BeginBlobDownload(t.Context(), key)
	if _, refused := errors.AsType[*storm.AuthorizationException](err); !refused {
		t.Errorf("bob's download: %v", err)
	}
}

func TestAPeersUserDoesNotGetAnothersState(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	eu.authorize(t)
	submit := func(user string) (id string, kill func()) {
		c := storm.NewNimbusClient(digesttest.Dial(t, eu.Addr(), user, ""))
		id = nimbustest.Submit(t, c, "words", config.Conf{config.GustTopologySites: map[string]any{"count": "us"}}, nimbustest.WordCount(1, 1, 1))
		return id, func() {
			testbed.Must(t, c.KillTopologyWithOpts(t.Context(), "words", &storm.KillOptions{WaitSecs: new(int32)}))
			nimbustest.Until(t, "the name to be free", func() bool { // The cluster state loses the topology before Nimbus does.
				_, err := c.GetTopologySummaryByName(t.Context(), "words")
				_, free := errors.AsType[*storm.NotAliveException](err)
				return free
			})
			us.awaitStatus(t, id, 0)
		}
	}
	id, kill := submit("bob") // It leaves no state, so its name is free afterwards.
	us.awaitSitePart(t, id)
	kill()

	id, kill = submit("ann")
	us.openState(t, id, "count")
	nimbustest.Until(t, "ann's state", func() bool {
		holdings, err := sitestore.New(us.State).Holdings(t.Context())
		return err == nil && len(holdings) > 0
	})
	kill()

	_, kill = submit("bob")
	eu.awaitFlowReason(t, "belongs to the user ann of site eu")
	kill()

	id, _ = submit("ann")
	us.awaitSitePart(t, id)
}
