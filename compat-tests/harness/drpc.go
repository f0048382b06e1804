// SPDX-License-Identifier: Apache-2.0

// This file runs DRPC servers, stock's and gust's.

package harness

import (
	"context"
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
	home, err := StockHome()
	if err != nil {
		return nil, err
	}
	root, err := Root()
	if err != nil {
		return nil, err
	}
	b, err := aloneIn(dir, conf)
	if err != nil {
		return nil, err
	}
	argv, err := java(home, b.settings, "160m", "lib", "", filepath.Join(root, "compat-tests", "harness", "StockDrpc.java"))
	if err != nil {
		return nil, err
	}
	p, err := b.launch("stock-drpc", []string{"STORM_CONF_DIR=" + b.settings.Conf()}, argv)
	if err != nil {
		return nil, err
	}
	if err := b.listening(ctx, p, port); err != nil {
		p.Kill()
		return nil, err
	}
	return p, nil
}

// StartGustDRPC is StartStockDRPC for "gust drpc", which listens on the loopback address host.
func StartGustDRPC(ctx context.Context, dir, host string, conf ...string) (*testbed.Process, error) {
	binary, err := Binary()
	if err != nil {
		return nil, err
	}
	b, err := aloneIn(dir, conf)
	if err != nil {
		return nil, err
	}
	p, err := b.launch("gust-drpc", []string{"STORM_CONF_DIR=" + b.settings.Conf()}, []string{binary, "drpc", "--bind", host})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if err := Await(ctx, "gust drpc", func() (bool, error) { return strings.Contains(p.Output(), "DRPC is served"), p.Ended() }); err != nil {
		p.Kill()
		return nil, err
	}
	return p, nil
}

// aloneIn prepares the directory of a daemon that belongs to no cluster.
func aloneIn(dir string, conf []string) (*base, error) {
	settings, err := newSettings(dir, conf)
	if err != nil {
		return nil, err
	}
	return &base{settings: settings}, settings.write()
}
