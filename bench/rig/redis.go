// SPDX-License-Identifier: Apache-2.0

// This file runs the Redis that Storm's Redis state keeps its keys in.

package rig

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// Redis is a server that writes nothing to the disk, which is in stock's favour.
type Redis struct {
	*testbed.Process
	port int
	jars string
}

// NewRedis starts redis-server for this machine alone. It ends with the bench, whatever ends that.
func (s *Site) NewRedis(ctx context.Context) (*Redis, error) {
	jars, err := testbed.Find("GUST_STORM_REDIS", filepath.Join("build", "storm-redis", testbed.Storm2), "storm-redis-"+testbed.Storm2+".jar", "make storm-redis")
	if err != nil {
		return nil, err
	}
	ports, err := testbed.Ports(1)
	if err != nil {
		return nil, err
	}
	port, dir := strconv.Itoa(ports[0]), filepath.Join(s.Dir, "redis")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("make a directory for redis-server: %w", err)
	}
	process, err := testbed.Start(testbed.Command{
		Name: "redis-server", Log: filepath.Join(dir, "redis.out"), Dir: dir,
		Argv: []string{"redis-server", "--port", port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"},
	})
	if err != nil {
		return nil, err
	}
	dialer := net.Dialer{Timeout: time.Second}
	if err := testbed.Await(ctx, "redis-server", poll, func() (bool, error) {
		if err := process.Ended(); err != nil {
			return false, err
		}
		conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", port))
		if err != nil {
			return false, nil //nolint:nilerr // refused is what is waited out
		}
		return true, conn.Close()
	}); err != nil {
		process.Kill()
		return nil, err
	}
	return &Redis{Process: process, port: ports[0], jars: jars}, nil
}

// Conf is what a topology needs to keep its state there, as KEY=VALUE.
func (r *Redis) Conf() []string {
	return []string{
		"topology.state.provider=org.apache.storm.redis.state.RedisKeyValueStateProvider",
		fmt.Sprintf(`topology.state.provider.config={"jedisPoolConfig": {"host": "127.0.0.1", "port": %d}}`, r.port),
		"topology.classpath=" + filepath.Join(r.jars, "*"),
	}
}
