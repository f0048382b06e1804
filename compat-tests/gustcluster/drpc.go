// SPDX-License-Identifier: Apache-2.0

// This file runs DRPC servers, stock's and gust's.

package gustcluster

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
)

// DRPCPorts are the ports of a DRPC server. Stock's has no HTTP port.
type DRPCPorts struct{ Calls, Invocations, HTTP int }

// NewDRPCPorts picks free ports.
func NewDRPCPorts() (DRPCPorts, error) {
	ports, err := testbed.Ports(3)
	if err != nil {
		return DRPCPorts{}, err
	}
	return DRPCPorts{ports[0], ports[1], ports[2]}, nil
}

// Conf returns the entries of storm.yaml for servers on these ports of the given hosts.
func (p DRPCPorts) Conf(hosts ...string) []string {
	return []string{
		"drpc.servers: [" + strings.Join(hosts, ", ") + "]", fmt.Sprint("drpc.port: ", p.Calls),
		fmt.Sprint("drpc.invocations.port: ", p.Invocations), fmt.Sprint("drpc.http.port: ", p.HTTP),
	}
}

// StartStockDRPC starts Storm's DRPC classes with the entries of storm.yaml in conf, and waits until port is open. The caller stops
// the process, which keeps its files in dir.
func StartStockDRPC(ctx context.Context, dir string, port int, conf ...string) (*testbed.Process, error) {
	root, err := testbed.Root()
	if err != nil {
		return nil, err
	}
	source := filepath.Join(root, "compat-tests", "internal", "harness", "StockDrpc.java")
	testbed.Input(source)
	return startDRPC(dir, conf, func(s *Site) error { return s.StartClass(ctx, DRPC, source, port) })
}

// StartGustDRPC is StartStockDRPC for "gust drpc", which listens on the loopback address host.
func StartGustDRPC(ctx context.Context, dir, host string, conf ...string) (*testbed.Process, error) {
	return startDRPC(dir, conf, func(s *Site) error { return s.StartDaemon(ctx, DRPC, "--bind", host) })
}

// startDRPC starts a server in a site that has no other daemon.
func startDRPC(dir string, conf []string, start func(*Site) error) (*Daemon, error) {
	s, err := New(oneHost(dir, conf))
	if err != nil {
		return nil, err
	}
	if err := start(s); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s.Daemon(DRPC), nil
}
