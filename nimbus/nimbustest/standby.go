// SPDX-License-Identifier: Apache-2.0

// This file adds further Nimbuses to a site.

package nimbustest

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
)

// AddNimbus starts another Nimbus on the same cluster state, with a directory and a port of its own, and waits until it leads or stands
// by. The result is the site as seen from that Nimbus; it cannot stop the cluster state.
func (s *Site) AddNimbus(tb testing.TB, o Options) *Site {
	tb.Helper()
	o.ZooKeeper = s.zookeeper
	o.Conf = config.Merge(config.Conf{config.StormZookeeperRoot: s.Conf[config.StormZookeeperRoot]}, o.Conf)
	other := prepare(tb, o)
	other.RejoinNimbus(tb, o.Tune)
	return other
}

// RejoinNimbus is like StartNimbus, but also returns if the Nimbus becomes a standby.
func (s *Site) RejoinNimbus(tb testing.TB, tune func(*nimbus.Config)) {
	tb.Helper()
	s.launch(tb, tune)
	Until(tb, "nimbus leads or stands by", func() bool { return s.nimbus.Ready() || s.nimbus.Standby() })
}

// BlobMetrics returns what Nimbus knows of the replication of blobs.
func (s *Site) BlobMetrics() nimbus.BlobMetrics { return s.nimbus.BlobMetrics() }
