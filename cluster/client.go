// SPDX-License-Identifier: Apache-2.0

// This file starts the client library, and waits for its first session.

package cluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"
)

// client is a running client library.
type client struct {
	conn   *zk.Conn
	events <-chan zk.Event
	dial   *dialer
	ready  <-chan struct{} // closed when the first session begins
}

// withDefaults fills in what is zero.
func (c Config) withDefaults() Config {
	if c.Retry == nil {
		c.Retry = new(defaultRetry())
	}
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 20*time.Second)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 15*time.Second)
	return c
}

// startClient starts the library. maxAnswer limits the size of an answer, unless it is 0.
func startClient(cfg Config, lookup lookupFunc, maxAnswer int, log *zap.Logger) (client, error) {
	creds, err := loadCredentials(cfg)
	if err != nil {
		return client{}, err
	}
	session := newSession(cfg.SessionTimeout, log)
	c := client{dial: &dialer{session: session, lookup: lookup, creds: creds, rejected: make(chan error, 1)}}
	_, c.ready = session.connection()
	c.conn, c.events, err = zk.Connect(cfg.Servers, cfg.SessionTimeout, zk.WithLogInfo(false), zk.WithLogger(printer{log.Named("zk").Sugar()}),
		zk.WithMaxBufferSize(maxAnswer), zk.WithHostProvider(c.dial), zk.WithDialer(c.dial.dial), zk.WithEventCallback(session.follow))
	return c, err
}

// await waits for the first session until ctx ends, which it does after the given time. It fails at once if the servers reject this client.
func (c client) await(ctx context.Context, limit time.Duration) error {
	select {
	case <-c.ready:
		return nil
	case err := <-c.dial.rejected:
		return err
	case <-ctx.Done():
		return c.dial.unreachable(fmt.Errorf("no session within %s: %w", limit, ctx.Err()))
	}
}

// Dial opens a session that is secured as cfg says, and returns it bare: it creates no znodes, and cfg.Root and cfg.Retry do not apply.
func Dial(ctx context.Context, cfg Config) (*zk.Conn, error) {
	cfg = cfg.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, cfg.ConnectTimeout)
	defer cancel()
	c, err := startClient(cfg, net.DefaultResolver.LookupHost, 0, zap.NewNop())
	if err == nil {
		if err = c.await(ctx, cfg.ConnectTimeout); err != nil {
			c.dial.close()
			c.conn.Close()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("connect to ZooKeeper at %s: %w", strings.Join(cfg.Servers, ","), err)
	}
	return c.conn, nil
}
