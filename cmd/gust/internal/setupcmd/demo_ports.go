// SPDX-License-Identifier: Apache-2.0

// This file finds free ports for a demo.

package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
)

// portFinder holds the ports that it has found until it is released, so that it finds none twice. err is its first error.
type portFinder struct {
	held []net.Listener
	err  error
}

func (p *portFinder) take(ctx context.Context, port int64) (int64, error) {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprint(":", port))
	if err != nil {
		return 0, err
	}
	p.held = append(p.held, ln)
	return int64(ln.Addr().(*net.TCPAddr).Port), nil //nolint:errcheck // it is a TCP listener
}

// find returns the wanted port if that is free, and otherwise any free one.
func (p *portFinder) find(ctx context.Context, wanted int64) int64 {
	port, err := p.take(ctx, wanted)
	if err != nil {
		port, err = p.take(ctx, 0)
	}
	if err != nil && p.err == nil {
		p.err = fmt.Errorf("find a free port: %w", err)
	}
	return port
}

// findRange returns the first and the last of n consecutive free ports, from the first of wanted on.
func (p *portFinder) findRange(ctx context.Context, wanted []int64, n int) []any {
	const highest = 1<<16 - 1
	for _, first := range wanted {
		for port := first; port <= highest && ctx.Err() == nil; port++ {
			if _, err := p.take(ctx, port); err != nil {
				first = port + 1
			} else if port-first+1 == int64(n) {
				return []any{first, port}
			}
		}
	}
	p.err = errors.Join(p.err, fmt.Errorf("there are no %d consecutive free ports for %s", n, config.GustGatewayPorts))
	return nil
}

func (p *portFinder) release() {
	for _, ln := range p.held {
		_ = ln.Close() // it has accepted nothing
	}
}

// demoPorts keeps Storm's own ports as long as they are free and the user named none.
func demoPorts(ctx context.Context, options []string) ([]string, error) {
	given, err := config.ParseOverrides(options)
	if err != nil {
		return nil, command.UsageError{Err: err}
	}
	var ports portFinder
	defer ports.release()
	for key, wanted := range map[string]int64{config.NimbusThriftPort: 6627, config.SupervisorThriftPort: 6628, config.StormZookeeperPort: 2181} {
		if !given.Has(key) {
			options = append(options, fmt.Sprintf("%s=%d", key, ports.find(ctx, wanted)))
		}
	}
	if !given.Has(config.SupervisorSlotsPorts) {
		options = append(options, fmt.Sprintf("%s=[%d,%d]", config.SupervisorSlotsPorts, ports.find(ctx, 6700), ports.find(ctx, 6701)))
	}
	return options, ports.err
}
