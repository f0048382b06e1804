// SPDX-License-Identifier: Apache-2.0

// This file lets commands wait for a fail-over of Nimbus.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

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

// awaitNimbus is like dialNimbusFor. If none leads, and the conf names several Nimbuses or the only one is running, it waits for as long
// as a fail-over can take.
func awaitNimbus(ctx context.Context, conf config.Conf, timeout time.Duration) (*leader.Nimbus, error) {
	limit := time.Duration(conf.Int(config.StormZookeeperSessionTimeout, 20_000))*time.Millisecond + takeoverTime
	dial, err := nimbusDialer(conf, timeout)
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

// storeTimeout returns the timeout for calls that store blobs, in which Nimbus may wait for other Nimbuses to fetch them.
func storeTimeout(conf config.Conf) time.Duration {
	if secs := conf.Int(config.TopologyMaxReplicationWaitTimeSec, 60); secs > 0 {
		return time.Minute + time.Duration(secs)*time.Second
	}
	return 24 * time.Hour
}
