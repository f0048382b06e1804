// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests that Nimbus learns of a gateway's full disk.

package gateway

import (
	"slices"
	"strings"
	"testing"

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
