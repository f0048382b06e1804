// SPDX-License-Identifier: Apache-2.0

// This file tests that a site part gets this site's user and secrets, and that the gateway requires them of workers.

package gateway

import (
	"fmt"
	"io"
	"maps"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestASitePartHasThisSitesUserAndSecrets(t *testing.T) {
	t.Parallel()
	tls := pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers()
	eu, us := startPairWith(t, func(name string, conf config.Conf, peer map[string]any) {
		peer["may"], conf[config.StormMessagingNettyAuthentication] = []any{"run"}, true
		if name == "us" {
			peer["user"] = "partner"
			conf[config.StormZookeeperAuthScheme], conf[config.StormZookeeperAuthPayload] = "digest", "daemons:sesame"
			maps.Copy(conf, tls)
		}
	})
	ctx, home := t.Context(), eu.Client(t)
	creds := &storm.Credentials{Creds: map[string]string{"own": "1", "STORM_WORKER_TOKEN_NIMBUS": "of eu"}}
	testbed.Must(t, home.SubmitTopologyWithOpts(ctx, "words", nimbustest.Upload(t, home),
		`{"gust.topology.sites": {"count": "us"}, "gust.topology.trusted.sites": ["us"], "storm.zookeeper.topology.auth.payload": "of:eu"}`,
		nimbustest.WordCount(1, 1, 1), &storm.SubmitOptions{InitialStatus: storm.TopologyInitialStatus_ACTIVE, Creds: creds}))
	summary, err := home.GetTopologySummaryByName(ctx, "eu/words")
	testbed.Must(t, err)
	record := us.awaitSitePart(t, summary.ID)

	base, err := us.State.Storm(ctx, summary.ID)
	stored, err2 := us.State.Credentials(ctx, summary.ID)
	account, err3 := us.gateway.streamAccount(ctx, summary.ID)
	atHome, err4 := eu.gateway.streamAccount(ctx, summary.ID)
	testbed.Must(t, err, err2, err3, err4)
	if got := fmt.Sprint(base.GetOwner(), " ", record.Owner, " ", account.Site, " ", stored.Creds); got != "partner eu/partner eu map[own:1]" {
		t.Errorf("the owner, the owner of states, the site for streams and the credentials are %s", got)
	}
	if account.Secret == "" || account.Secret == atHome.Secret || atHome.Secret != "of:eu" || atHome.Site != "" {
		t.Errorf("the account in us is %+v, and in eu %+v", account, atHome)
	}
	if own, err := sitestore.New(eu.State).Topology(ctx, summary.ID); err != nil || own.Encrypted || !record.Encrypted {
		t.Errorf("each site must follow its own setting for TLS: %v", err)
	}

	operator := stream.NewClient(us.Conf)
	nimbustest.Until(t, "a stream", func() bool {
		return operator.Create(ctx, "private", query.Definition{Schema: query.Schema{{Name: "n", Type: query.Int}}, RetainMB: 1}) == nil
	})
	conf, err := us.gateway.storedConf(ctx, summary.ID)
	testbed.Must(t, err)
	nimbustest.Until(t, "the site part to log in, and to see no stream", func() bool {
		streams, err := stream.NewClient(conf).List(ctx, "")
		return err == nil && len(streams) == 0
	})

	connect := func(secret string) error {
		guard, err := workerauth.New(config.Merge(tls, config.Conf{
			config.StormMessagingNettyAuthentication: true, config.StormZookeeperTopologyAuthPayload: secret, config.TopologyName: "words",
		}))
		testbed.Must(t, err)
		raw, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint(nimbustest.Host, ":", record.Ports["eu"]))
		if err != nil {
			return err
		}
		defer func() { _ = raw.Close() }()
		conn, err := guard.Client(raw)
		if err == nil {
			_, err = io.ReadFull(conn, make([]byte, 6)) // the status
		}
		return err
	}
	nimbustest.Until(t, "the gateway to accept this site's secret", func() bool { return connect(account.Secret) == nil })
	if err := connect(atHome.Secret); !strings.Contains(fmt.Sprint(err), "did not accept this topology's secret") {
		t.Errorf("the secret of the home site: %v", err)
	}
}

func TestAPeersUserIsReservedAndFindsItsState(t *testing.T) {
	t.Parallel()
	eu, us := startPairWith(t, func(_ string, _ config.Conf, peer map[string]any) {
		peer["may"], peer["user"] = []any{"run"}, "partner"
	})
	us.StopNimbus()
	us.StartNimbus(t, func(cfg *nimbus.Config) { cfg.User = "partner" })
	ctx, member := t.Context(), us.Client(t)
	err := member.SubmitTopology(ctx, "local", nimbustest.Upload(t, member), "{}", nimbustest.WordCount(1, 1, 1))
	if !strings.Contains(fmt.Sprint(err), "reserves for the topologies of site eu") {
		t.Errorf("a local topology of the peer's user: %v", err)
	}
	testbed.Must(t, statestore.New(us.State).SetInventory(ctx, "m", statestore.Inventory{Components: []statestore.StateComponent{
		{Topology: "words", Owner: "eu/storm", Component: "count", Tasks: 4, Here: []int32{0}, Opened: time.Now().UnixMilli()},
	}}))
	eu.submit(t, 1)
	eu.awaitFlowReason(t, "has keyed state of the owner eu/storm here")
}
