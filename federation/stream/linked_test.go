// SPDX-License-Identifier: Apache-2.0

// This file runs the spout and the bolt within a Go worker's executors.

package stream

import (
	"context"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/program"
)

func TestALinkedTopologyCopiesAStream(t *testing.T) {
	eu, us := pair(t)
	d := notes()
	d.Schema = d.Schema[:1]
	testbed.Must(t, us.Create(t.Context(), "copy", d))
	eu.publish("notes", 0, 3000, 0)
	top := component.NewTopology("copy").MaxSpoutPending(500).MessageTimeout(600)
	for _, key := range []string{config.StormZookeeperServers, config.StormZookeeperPort} {
		top.Set(key, us.conf[key])
	}
	top.Spout("in", func() component.Spout { return NewSpout("eu/notes", Subscription{}) }).Output("n")
	top.Bolt("out", func() component.Bolt { return NewBolt("copy") }).From("in").Shuffle()
	nimbustest.Background(t, "topology", func(ctx context.Context) error {
		_, err := program.Run(ctx, top, 0, nil)
		return err
	})
	nimbustest.Until(t, "all is acked", func() bool {
		s := eu.status().Subscribers
		return len(s) == 1 && s[0].Done == 3000
	})
	same(t, us.status().Published, "3000")
}
