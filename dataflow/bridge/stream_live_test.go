// SPDX-License-Identifier: Apache-2.0

//go:build live

package bridge_test

// This file tests named streams against a real hub.

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/bridge"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// startHub starts the streams of a site without peers, and returns the conf of its clients.
func startHub(t *testing.T) config.Conf {
	t.Helper()
	keys, base, cfg := t.TempDir(), nimbustest.Start(t, nimbustest.Options{Quiet: true}), sites.Config{Name: "eu"}
	testbed.Must(t, sites.NewIdentity(keys, cfg.Name))
	cfg.Certificate, cfg.Key = sites.Files(keys, cfg.Name)
	identity, err := sites.LoadIdentity(cfg)
	listener, err2 := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testbed.Must(t, err, err2)
	conf := config.Merge(base.Conf, config.Conf{config.GustSiteName: cfg.Name})
	hub := stream.NewHub(stream.ConfigFrom(conf, base.Dir, "127.0.0.1"), base.State, base.Log)
	mesh := sites.NewMesh(cfg, identity, map[string]sites.Handler{stream.Kind: hub.Answer}, base.Log)
	nimbustest.Background(t, "hub", func(ctx context.Context) error {
		var linked sync.WaitGroup
		defer linked.Wait()
		linked.Go(func() { mesh.Run(ctx, listener) })
		return hub.Run(ctx, mesh)
	})
	nimbustest.Until(t, "the hub answers", func() bool {
		_, err := stream.NewClient(conf).List(t.Context(), "")
		return err == nil
	})
	return conf
}

func TestAJobCopiesANamedStreamAcrossAFailure(t *testing.T) {
	const rows = 3000
	conf := startHub(t)
	client, definition := stream.NewClient(conf), query.Definition{Schema: query.Schema{{Name: "n", Type: query.Int}}, RetainMB: 1}
	testbed.Must(t, client.Create(t.Context(), "in", definition), client.Create(t.Context(), "out", definition))
	job := func(source dataflow.Source[int64], sink dataflow.Sink[int64]) *dataflow.Dataflow {
		df := dataflow.New("copy")
		df.CheckpointInterval = 50 * time.Millisecond
		for _, key := range []string{config.StormZookeeperServers, config.StormZookeeperPort} {
			df.Conf[key] = conf[key]
		}
		dataflow.To(dataflow.From(df, "read", source), "write", sink)
		return df
	}
	numbers := make([]int64, rows)
	for i := range numbers {
		numbers[i] = int64(i)
	}
	testbed.Must(t, job(dataflow.Slice(numbers), bridge.StreamSink("in", []string{"n"}, encode)).Run(t.Context(), dataflow.RunOptions{}))

	wants := stream.Subscription{Fields: []string{"n"}}
	fails(t, job(bridge.StreamSource("in", wants, decode), brokenOnce()).Run(t.Context(), dataflow.RunOptions{}), "the sink is broken")
	nimbustest.Background(t, "job", func(ctx context.Context) error {
		return job(bridge.StreamSource("in", wants, decode), bridge.StreamSink("out", []string{"n"}, encode)).Run(ctx, dataflow.RunOptions{})
	})
	var streams []query.Status
	nimbustest.Until(t, "all rows are acked", func() bool {
		var err error
		streams, err = client.List(t.Context(), "")
		testbed.Must(t, err)
		return len(streams[0].Subscribers) == 1 && streams[0].Subscribers[0].Done == rows
	})
	same(t, "the subscriber and the copied rows", []any{streams[0].Subscribers[0].Name, streams[1].Published}, "[copy.read 3000]")
}
