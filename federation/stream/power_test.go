// SPDX-License-Identifier: Apache-2.0

// This file tests a hub on a disk that loses power.

package stream

import (
	"context"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestPublishedRowsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	base := nimbustest.Start(t, nimbustest.Options{Quiet: true})
	conf := config.Merge(base.Conf, config.Conf{config.GustSiteName: "eu", config.StormLocalDir: disk.Dir})
	eu := &site{t: t, Client: NewClient(conf)}
	boot := func() (stop func()) {
		hub := NewHub(ConfigFrom(conf, "", "127.0.0.1"), base.State, base.Log)
		stop = nimbustest.Background(disk.Tolerant(), "hub", func(ctx context.Context) error {
			return hub.Run(ctx, sites.NewMesh(sites.Config{Name: "eu"}, nil, map[string]sites.Handler{}, base.Log))
		})
		nimbustest.Until(t, "the hub answers", func() bool {
			_, err := eu.List(t.Context(), "")
			return err == nil
		})
		return stop
	}
	stop := boot()
	for _, write := range []func(){
		func() { must(t, eu.Create(t.Context(), "notes", notes())) },
		func() { eu.publish("notes", 0, 2, 0) },
	} {
		write()
		disk.Cut()
		stop()
		disk.Reboot()
		stop = boot()
	}
	eu.publish("notes", 2, 3, 0)
	same(t, upTo(t, eu.subscribe("notes", Subscription{}), 1).Rows[0], "[0 hush0]")
}
