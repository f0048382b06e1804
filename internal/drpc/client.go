// SPDX-License-Identifier: Apache-2.0

// This file calls functions on one of the servers that a conf lists.

package drpc

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// Client is a connection to one server, gust's or Storm's. It makes one call at a time.
type Client struct{ conn *rpc.Client }

// Dial tries the hosts of drpc.servers in random order, and returns a client of the first that accepts.
func Dial(ctx context.Context, conf config.Conf) (*Client, error) {
	hosts := conf.Strings(config.DrpcServers)
	if len(hosts) == 0 {
		return nil, fmt.Errorf("%s is not set; list the DRPC servers in storm.yaml or with -c, or for gust dev --dir DIR, set STORM_CONF_DIR=DIR/conf",
			config.DrpcServers)
	}
	credentials, err := thriftauth.NewClient(conf, thriftauth.DRPC)
	if err != nil {
		return nil, err
	}
	// Storm's server may notice a timeout as late as after one and a half times the limit.
	cfg := credentials.Config(rpc.ClientConfig{MaxFrame: frameLimit(conf), CallTimeout: 2*requestTimeout(conf) + time.Minute})
	var errs []error
	for _, i := range rand.Perm(len(hosts)) {
		conn, err := rpc.Dial(ctx, net.JoinHostPort(hosts[i], strconv.FormatInt(conf.Int(config.DrpcPort, 3772), 10)), cfg)
		if err == nil {
			return &Client{conn}, nil
		}
		errs = append(errs, err)
	}
	return nil, fmt.Errorf("no DRPC server accepts a connection; check %s and %s:\n%w", config.DrpcServers, config.DrpcPort, errors.Join(errs...))
}

// Execute calls a function and returns its result.
func (c *Client) Execute(ctx context.Context, function, args string) (string, error) {
	result, err := storm.NewDistributedRPCClient(c.conn).Execute(ctx, function, args)
	if fault, ok := errors.AsType[*storm.DRPCExecutionException](err); ok {
		return "", fmt.Errorf("call %q on %s: %s: %s", function, c.conn.Peer(), fault.GetType(), fault.Msg)
	}
	if fault, ok := errors.AsType[*storm.AuthorizationException](err); ok {
		return "", fmt.Errorf("call %q on %s: %s", function, c.conn.Peer(), fault.Msg)
	}
	if _, ok := errors.AsType[*rpc.FrameSizeError](err); ok {
		return "", fmt.Errorf("%w (%s)", err, config.DrpcMaxBufferSize)
	}
	return result, err
}

// Close ends the connection.
func (c *Client) Close() error { return c.conn.Close() }
