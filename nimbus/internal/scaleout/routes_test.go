// SPDX-License-Identifier: Apache-2.0

package scaleout_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/internal/scaleout"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	policy "github.com/gust-stream/gust/topology/scaleout"
)

// allStateful stands for a replication controller that has found keyed state for every component.
type allStateful struct{}

func (allStateful) StatefulComponents() func(*model.Topology, string) bool {
	return func(*model.Topology, string) bool { return true }
}

func TestRoutesEndWithTheFirstKeyedStateAndWithTheTopology(t *testing.T) {
	t.Parallel()
	state := parttest.ZooKeeper(t)()
	m, wc := parttest.Model()
	wc.Code.User.Bolts["count"+topology.HelpersSuffix] = &storm.Bolt{
		Common: &storm.ComponentCommon{Streams: map[string]*storm.StreamInfo{topology.MergeStream: {}}},
	}
	for _, id := range []string{wc.ID, "ended-1-1"} {
		testbed.Must(t, state.SetRoutes(t.Context(), id, policy.Routes{1: {Copies: 2}}))
	}
	var events parttest.Events
	c := scaleout.New()
	c.Deps = scaleout.Deps{
		Model: m, Store: state, Events: &events, Leader: parttest.Leader{}, Replication: allStateful{}, Log: zap.NewNop(), Now: time.Now,
	}
	nimbustest.Background(t, "scale-out", c.Run)
	nimbustest.Until(t, "the ended topology's routes are removed", func() bool {
		ids, err := state.Routed(t.Context())
		return err == nil && !slices.Contains(ids, "ended-1-1")
	})
	if routes, err := state.Routes(t.Context(), wc.ID); err != nil || routes[1].Copies != 0 {
		t.Errorf("a task with keyed state has the routes %+v, %v", routes, err)
	}
	if diff := cmp.Diff([]cluster.EventKind{cluster.TaskCopied}, events.Kinds()); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}
