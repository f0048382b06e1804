// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests that Nimbus learns of a gateway's sick disk, and that a standby takes over.

package gateway

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestAFullDiskOfAGatewayIsAProblem(t *testing.T) {
	t.Parallel()
	eu, _ := startPair(t)
	dir := t.TempDir()
	testbed.SmallDisk(t, dir, "8m")
	eu.stop()
	eu.start(t, func(cfg *Config) { cfg.Dir = dir })
	testbed.Fill(t, dir)
	c := eu.Client(t)
	nimbustest.Until(t, "the problem space-low", func() bool {
		overview, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{}) // The next poll asks again.
		return slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool {
			return p.Kind == "space-low" && strings.Contains(p.What, dir) && strings.Contains(p.Advice, "gateway")
		})
	})
}

func TestAHungDiskOfTheOnlyGatewayIsAProblem(t *testing.T) {
	t.Parallel()
	eu, _ := startPair(t, "run")
	disk := testbed.NewPowerDisk(t)
	eu.stop()
	eu.start(t, func(cfg *Config) { cfg.Dir = disk.Dir })
	nimbustest.Until(t, "the gateway", eu.gateway.Started)
	disk.Freeze()
	c := eu.Client(t)
	nimbustest.Until(t, "the problem host-sick", func() bool {
		overview, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{}) // The next poll asks again.
		return slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool { return p.Kind == "host-sick" && strings.Contains(p.Why, disk.Dir) })
	})
}

func TestAnActiveGatewayWithASickDiskLeavesTheSiteToItsStandby(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(*testing.T, *testbed.PowerDisk){
		"Hung":     func(_ *testing.T, disk *testbed.PowerDisk) { disk.Freeze() },
		"Full":     func(t *testing.T, disk *testbed.PowerDisk) { t.Helper(); testbed.Fill(t, disk.Dir) },
		"ReadOnly": func(t *testing.T, disk *testbed.PowerDisk) { t.Helper(); testbed.MakeReadOnly(t, disk.Dir) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eu, _ := startPair(t, "run")
			eu.stop()
			disk := testbed.NewPowerDisk(t)
			first := &site{Site: eu.Site}
			first.start(t, func(cfg *Config) {
				cfg.Election = ElectionConfig{Hosts: []string{hostA, hostB}, Host: hostA, Timeout: maxElectionTimeout}
				cfg.Bind = hostA
				cfg.Dir = filepath.Join(disk.Dir, "gateway")
				cfg.Streams.Listen = hostA + ":0"
				cfg.Streams.Dir = filepath.Join(disk.Dir, "streams")
			})
			active := first.awaitRole(t, roleActive)
			second := eu.startOn(t, hostB)
			client := stream.NewClient(eu.Conf)
			nimbustest.Until(t, "the stream", func() bool { return client.Create(t.Context(), "notes", notes()) == nil })
			publish(t, client, 1)
			nimbustest.Until(t, "the standby to be in sync", func() bool { return active.gatewayStatus()[1].InSync })

			spoil(t, disk)
			second.awaitRole(t, roleActive)
			if active.term.lasts() {
				t.Error("both gateways act")
			}
			publish(t, client, 2)
			eu.awaitEvent(t, "has replaced the one on "+hostA)
		})
	}
}
