// SPDX-License-Identifier: Apache-2.0

// This file tests the choice between Nimbus and ZooKeeper for the "gust state" commands.

package statecmd

import (
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestAConfThatPointsAtZooKeeperIsNotTakenToNimbus(t *testing.T) {
	for _, c := range []struct {
		zookeeper, nimbus string
		want              bool
	}{
		{"defaults", "defaults", false},
		{"defaults", "storm.yaml", false},
		{"storm.yaml", "storm.yaml", false},
		{"override", "override", false},
		{"storm.yaml", "defaults", true},
		{"override", "storm.yaml", true},
	} {
		sources := config.Sources{Of: map[string]string{config.StormZookeeperPort: c.zookeeper, config.NimbusSeeds: c.nimbus}}
		if got := pointsAtZooKeeper(sources); got != c.want {
			t.Errorf("ZooKeeper from %s and Nimbus from %s: got %v, want %v", c.zookeeper, c.nimbus, got, c.want)
		}
	}
}
