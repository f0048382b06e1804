// SPDX-License-Identifier: Apache-2.0

// This file tests a hub on a disk that loses power.

package stream

import (
	"context"
	"net"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestPublishedRowsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	base := nimbustest.Start(t, nimbustest.Options{Quiet: true})
	conf := config.Merge(base.Conf, config.Conf{config.GustSiteName: "eu", config.StormLocalDir: disk.Dir})
	eu := &site{t: t, Client: NewClient(conf)}
	_, stop := eu.boot(disk.Tolerant(), base, conf)
	for _, write := range []func(){
		func() { testbed.Must(t, eu.Create(t.Context(), "notes", notes())) },
		func() { eu.publish("notes", 0, 2, 0) },
	} {
		write()
		disk.Cut()
		stop()
		disk.Reboot()
		_, stop = eu.boot(disk.Tolerant(), base, conf)
	}
	eu.publish("notes", 2, 3, 0)
	same(t, upTo(t, eu.subscribe("notes", Subscription{}), 1).Rows[0], "[0 hush0]")
}

// TestAHandedOverStreamSurvivesPowerLoss cuts the active gateway's power when the standby has deleted its files.
func TestAHandedOverStreamSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk, base := testbed.NewPowerDisk(t), nimbustest.Start(t, nimbustest.Options{Quiet: true})
	former := config.Merge(base.Conf, config.Conf{config.GustSiteName: "eu", config.StormLocalDir: t.TempDir()})
	active := config.Merge(former, config.Conf{config.StormLocalDir: disk.Dir})
	eu := &site{t: t, Client: NewClient(former)}
	standby, stop := eu.boot(t, base, former)
	testbed.Must(t, eu.Create(t.Context(), "notes", notes()))
	eu.publish("notes", 0, 2, 0)
	stop()

	hub, stop := eu.boot(disk.Tolerant(), base, active)
	kept, err := HandOver(standby.cfg.Dir, base.Log, func() (net.Conn, error) {
		near, far := net.Pipe()
		go func() { _, _ = hub.TakeOver(t.Context(), sitestore.GatewayID{}, far) }() // The standby gets the error.
		return near, nil
	})
	testbed.Must(t, err)
	if kept != 0 {
		t.Fatal("the standby has kept the stream")
	}
	disk.Cut()
	stop()
	disk.Reboot()

	eu.boot(t, base, active)
	eu.publish("notes", 2, 3, 0)
	same(t, upTo(t, eu.subscribe("notes", Subscription{}), 1).Rows[0], "[0 hush0]")
}

// boot runs a Hub without peers, and waits until it answers.
func (s *site) boot(tb testing.TB, base *nimbustest.Site, conf config.Conf) (_ *Hub, stop func()) {
	tb.Helper()
	hub := NewHub(ConfigFrom(conf, "", "127.0.0.1"), base.State, base.Log)
	stop = nimbustest.Background(tb, "hub", func(ctx context.Context) error {
		return hub.Run(ctx, sites.NewMesh(sites.Config{Name: "eu"}, nil, map[string]sites.Handler{}, base.Log))
	})
	nimbustest.Until(tb, "the hub answers", func() bool {
		_, err := s.List(tb.Context(), "")
		return err == nil
	})
	return hub, stop
}
