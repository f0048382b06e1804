// SPDX-License-Identifier: Apache-2.0

// This file lets commands wait for a fail-over of Nimbus.

package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	// leaderPause is the time between two searches for the leader.
	leaderPause = 100 * time.Millisecond
	// takeoverTime is what a fail-over may take beyond the expiry of the old leader's session.
	takeoverTime = 10 * time.Second
)

// AwaitNimbus is like dialNimbusFor. If none leads, and the conf names several Nimbuses or the only one is running, it waits for as long
// as a fail-over can take.
func AwaitNimbus(ctx context.Context, conf config.Conf, timeout time.Duration) (*leader.Nimbus, error) {
	limit := time.Duration(conf.Int(config.StormZookeeperSessionTimeout, 20_000))*time.Millisecond + takeoverTime
	dial, err := NimbusDialer(conf, timeout)
	if err != nil {
		return nil, err
	}
	for began, said := time.Now(), false; ; {
		nimbus, err := dial(ctx)
		mayCome := len(conf.Strings(config.NimbusSeeds)) > 1 || errors.Is(err, leader.ErrElecting)
		if !errors.Is(err, leader.ErrNone) || errors.Is(err, rpc.ErrLogin) || !mayCome || time.Since(began) > limit {
			return nimbus, err
		}
		if !said && time.Since(began) > time.Second {
			said = true
			fmt.Fprintf(os.Stderr, "none of the Nimbuses in nimbus.seeds answers as the leader; waiting up to %s for one\n", limit)
		}
		if clock.Wait(ctx, leaderPause) != nil {
			return nil, err
		}
	}
}

// StoreTimeout returns the timeout for calls that store blobs, in which Nimbus may wait for other Nimbuses to fetch them.
func StoreTimeout(conf config.Conf) time.Duration {
	if secs := conf.Int(config.TopologyMaxReplicationWaitTimeSec, 60); secs > 0 {
		return time.Minute + time.Duration(secs)*time.Second
	}
	return 24 * time.Hour
}

// ConnectClusterOnce is connectCluster for a command that somebody waits for: it fails after storm.zookeeper.connection.timeout.
func ConnectClusterOnce(ctx context.Context, conf config.Conf) (*cluster.State, error) {
	if err := config.Unsupported(conf, config.DaemonClient); err != nil {
		return nil, err
	}
	return cluster.Connect(ctx, cluster.ConfigFrom(conf), zap.NewNop())
}

// WithClusterState runs do with the conf and a session of the cluster state.
func WithClusterState(ctx context.Context, s *Settings, do func(*cluster.State, config.Conf, config.Sources) error) error {
	conf, sources, err := s.Load()
	if err != nil {
		return err
	}
	state, err := ConnectClusterOnce(ctx, conf)
	if err != nil {
		return err
	}
	defer state.Close()
	return do(state, conf, sources)
}

// WithCluster is withClusterState for a caller that needs no conf.
func WithCluster(ctx context.Context, s *Settings, do func(*cluster.State) error) error {
	return WithClusterState(ctx, s, func(state *cluster.State, _ config.Conf, _ config.Sources) error { return do(state) })
}
