// SPDX-License-Identifier: Apache-2.0

// This file adds a standby Nimbus to a cluster, and makes the leader fail.

package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

// standbyHost differs from the leader's host, by which Storm tells Nimbuses apart.
const standbyHost = "127.0.0.2"

const standbyName = "standby"

// prepareStandby gives the second Nimbus a port and a storm.yaml. Storm's seeds cannot have ports, so its supervisors do not find it.
func (c *Cluster) prepareStandby() error {
	ports, err := testbed.Ports(1)
	if err != nil {
		return err
	}
	c.standby = ports[0]
	l := c.launcher
	if c.Kind.IsGust() {
		seeds := fmt.Sprintf(`nimbus.seeds: ["%s:%d", "%s:%d"]`, cmp.Or(l.Center, "localhost"), l.NimbusPort, standbyHost, c.standby)
		l.More = append([]string{seeds}, l.More...)
	}
	l.MoreOf = map[string][]string{standbyName: {"storm.local.hostname: " + standbyHost, fmt.Sprint("nimbus.thrift.port: ", c.standby)}}
	return errors.Join(l.WriteConf(), l.WriteConfOf(standbyName))
}

// StartStandby starts the second Nimbus of a cluster whose shape has one.
func (c *Cluster) StartStandby(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if !c.Kind.IsGust() {
		return c.startStock(ctx, standbyName, c.standby, "nimbus.childopts", c.launcher.StockClass(gustcluster.Nimbus))
	}
	if _, err := c.launcher.LaunchCommand(standbyName, []string{c.site.Gust, gustcluster.Nimbus}); err != nil {
		return err
	}
	return c.listening(ctx, standbyName, c.standby)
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
	c.launcher.Daemon(gustcluster.Nimbus).Signal(signal)
}
