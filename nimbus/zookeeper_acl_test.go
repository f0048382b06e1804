// SPDX-License-Identifier: Apache-2.0

// Nimbus opens a topology's znodes to that topology alone.

package nimbus_test

import (
	"errors"
	"testing"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestWorkersReadOnlyTheirOwnZnodes(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{
		Conf:    config.Conf{config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: "daemons:sesame"},
		Cluster: func(c *cluster.Config) { c.Scheme, c.Auth = "digest", []byte("daemons:sesame") },
	})
	ctx, client := t.Context(), site.Client(t)
	own := config.Conf{config.StormZookeeperTopologyAuthScheme: "digest", config.StormZookeeperTopologyAuthPayload: "ann:secret"}
	id := nimbustest.Submit(t, client, "ann", own, nimbustest.WordCount(1, 1, 1))
	other := nimbustest.Submit(t, client, "bob", nil, nimbustest.WordCount(1, 1, 1))
	levels := &storm.LogConfig{NamedLoggerLevel: map[string]*storm.LogLevel{"ROOT": {Action: storm.LogLevelAction_UPDATE, TargetLogLevel: new("DEBUG")}}}
	if err := client.SetLogConfig(ctx, id, levels); err != nil {
		t.Fatal(err)
	}

	own[config.StormZookeeperSuperACL] = cluster.ConfigFrom(site.Conf).DaemonID()
	worker, err := cluster.Connect(ctx, cluster.ConfigForWorker(site.Conf, own), zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	defer worker.Close()
	base, err := worker.Storm(ctx, id)
	stored, err2 := worker.LogConfig(ctx, id)
	if err := errors.Join(err, err2, worker.AddError(ctx, id, "count", &storm.ErrorInfo{}, 1)); err != nil || base == nil || stored == nil {
		t.Errorf("a worker reads %v and %v: %v", base, stored, err)
	}
	if _, err := worker.Storm(ctx, other); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("a worker reads another topology: %v", err)
	}
	stranger, err := cluster.Connect(ctx, cluster.Config{
		Servers: []string{site.ZooKeeper()}, Root: "/storm", ConnectTimeout: nimbustest.Limit, Guest: true,
	}, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	defer stranger.Close()
	if err := stranger.SetStorm(ctx, "planted-1-1", &storm.StormBase{}); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("a stranger adds a topology: %v", err)
	}
}
