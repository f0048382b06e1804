// SPDX-License-Identifier: Apache-2.0

// Tests of the rights of workers in multi-site topologies.

package guard

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestWorkersOfOtherSitesDoNotActAsTheirOwners(t *testing.T) {
	t.Parallel()
	for home, want := range map[string]bool{"eu": true, "us": false} {
		topology := &model.Topology{ID: "words-1-1", Base: &storm.StormBase{Name: "words", Principal: new("ann")}, MultiSite: &model.MultiSite{}}
		topology.MultiSite.Home, topology.MultiSite.Here = home, "eu"
		g := Guard{Model: model.New("eu")}
		g.Model.Put(topology)
		if got := g.ActsAsOwner(topology.ID); got != want {
			t.Errorf("in site eu, a worker of a topology from %s acts as its owner: %v", home, got)
		}
		g.Conf = config.Conf{config.GustWorkerActsAsOwner: false}
		if g.ActsAsOwner(topology.ID) {
			t.Errorf("a worker of a topology from %s acts as its owner although that is turned off", home)
		}
	}
}
