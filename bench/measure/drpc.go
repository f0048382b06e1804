// SPDX-License-Identifier: Apache-2.0

// This file measures DRPC calls. The cluster, the Java topology and the Go client are the same on both sides; only the server differs.

package measure

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const drpcClients = 64

func drpcCalls() Group {
	return Group{
		ID:   "drpc",
		Name: "DRPC",
		Rows: []report.Row{
			{
				ID: "drpc-latency", Title: "DRPC echo through a Java topology, 1 client, p50", Stock: "drpc-latency stock", Gust: "drpc-latency gust",
				Unit: report.Seconds, Factor: 0.5, Target: "at most 1/2",
			},
			{
				ID: "drpc-calls", Title: "DRPC echo through a Java topology, 64 clients", Stock: "drpc-calls stock", Gust: "drpc-calls gust",
				Unit: report.PerSecond, Factor: 2, Target: "at least 2 times",
			},
		},
		Measure: measureDRPC,
	}
}

func measureDRPC(ctx context.Context, r *Run) error {
	for range r.WorkerReps {
		for _, server := range []rig.Kind{rig.Stock, rig.Three} {
			if r.skips(server) {
				continue
			}
			ports, err := testbed.Ports(2)
			if err != nil {
				return err
			}
			shape := rig.Shape{Slots: 1, Conf: []string{
				"drpc.servers: [localhost]", fmt.Sprint("drpc.port: ", ports[0]), fmt.Sprint("drpc.invocations.port: ", ports[1]), "drpc.http.port: -1",
				"gust.worker.cds.enabled: false", // the archive would be built during the measurement
			}}
			if err := r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error { return r.timeDRPC(ctx, c, server, ports[0]) }); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Run) timeDRPC(ctx context.Context, c *rig.Cluster, server rig.Kind, port int) error {
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	if err := c.StartDRPC(ctx, !server.IsGust(), port); err != nil {
		return err
	}
	if err := c.SubmitByJar(ctx, "org.gust.compat.DrpcEcho", "echo"); err != nil {
		return err
	}
	// The first call waits for the worker. The others let Java compile the worker and Storm's server.
	for _, d := range []time.Duration{0, r.WarmUp} {
		if _, err := echoFor(ctx, port, d); err != nil {
			return err
		}
	}
	rate, err := rateOf(ctx, drpcClients, func(ctx context.Context, answered *atomic.Int64, stopped *atomic.Bool) error {
		return echo(ctx, port, func(time.Duration) bool {
			answered.Add(1)
			return !stopped.Load()
		})
	})
	if err != nil {
		return err
	}
	median, err := echoFor(ctx, port, timedCalls)
	if err != nil {
		return err
	}
	r.Samples.Add("drpc-calls "+sideOf(server), rate)
	r.Samples.Add("drpc-latency "+sideOf(server), median)
	r.Say("%s: a DRPC call takes %.3f ms, and %d clients make %.0f a second", sideOf(server), median*1e3, drpcClients, rate)
	return nil
}

// echoFor makes one call after the other for some time, and returns their median in seconds.
func echoFor(ctx context.Context, port int, d time.Duration) (float64, error) {
	var seconds []float64
	began := time.Now()
	err := echo(ctx, port, func(took time.Duration) bool {
		seconds = append(seconds, took.Seconds())
		return time.Since(began) < d
	})
	return report.Median(seconds), err
}

// echo calls over one connection until more returns false, and checks each result.
func echo(ctx context.Context, port int, more func(took time.Duration) bool) error {
	conn, err := rpc.Dial(ctx, fmt.Sprint("127.0.0.1:", port), rpc.ClientConfig{CallTimeout: 2 * time.Minute})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // nothing is outstanding
	client := storm.NewDistributedRPCClient(conn)
	for i := 0; ; i++ {
		args, began := fmt.Sprintf("%p %d", conn, i), time.Now()
		result, err := client.Execute(ctx, "echo", args)
		if err != nil {
			return fmt.Errorf("call the echo: %w", err)
		}
		if result != args {
			return fmt.Errorf("call the echo: %q gives %q", args, result)
		}
		if !more(time.Since(began)) {
			return nil
		}
	}
}
