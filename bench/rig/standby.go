// SPDX-License-Identifier: Apache-2.0

// This file adds a standby Nimbus to a cluster, and makes the leader fail.

package rig

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

// standbyHost differs from the leader's host, by which Storm tells Nimbuses apart.
const standbyHost = "127.0.0.2"

// standbyNode is the number of the standby's directory.
func (c *Cluster) standbyNode() int { return len(c.shape.Hosts) + 1 }

// seeds returns the entries of nimbus.seeds. Storm's cannot have ports, so Storm's supervisors do not find the standby.
func (c *Cluster) seeds(center string) string {
	if c.standby == 0 || !c.Kind.IsGust() {
		return fmt.Sprintf("%q", center)
	}
	return fmt.Sprintf(`"%s:%d", "%s:%d"`, center, c.nimbus, standbyHost, c.standby)
}

// StartStandby starts the second Nimbus of a cluster whose shape has one.
func (c *Cluster) StartStandby(ctx context.Context) error {
	node := c.standbyNode()
	if err := c.writeConf(node); err != nil {
		return err
	}
	p := c.stock("standby", node, c.standby, "nimbus.childopts", "org.apache.storm.daemon.nimbus.Nimbus")
	if c.Kind.IsGust() {
		p = c.gust("standby", node, c.standby, "nimbus")
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	return c.startPart(ctx, p)
}

// DialStandby connects to the second Nimbus, whether it leads or not.
func (c *Cluster) DialStandby(ctx context.Context) (*rpc.Client, error) {
	limits := rpc.ClientConfig{ConnectTimeout: 10 * time.Second, CallTimeout: 2 * time.Minute, MaxFrame: 64 << 20}
	return rpc.Dial(ctx, fmt.Sprintf("%s:%d", standbyHost, c.standby), limits)
}

// StandbyLeader connects to the leader that the second Nimbus names.
func (c *Cluster) StandbyLeader(ctx context.Context) (*leader.Nimbus, error) {
	return leader.Dial(ctx, leader.Config{Seeds: []string{standbyHost}, Port: c.standby, RPC: rpc.ClientConfig{CallTimeout: 2 * time.Minute}})
}

// SignalNimbus sends a signal to the first Nimbus.
func (c *Cluster) SignalNimbus(signal syscall.Signal) {
	c.running[slices.IndexFunc(c.running, func(p *testbed.Process) bool { return p.Name == "nimbus" })].Signal(signal)
}
