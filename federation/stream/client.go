// SPDX-License-Identifier: Apache-2.0

// This file finds the site's gateway, and implements the requests that have a single reply.

package stream

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
)

// retryPause is the wait between two attempts.
const retryPause = 500 * time.Millisecond

// Client accesses streams through the gateway of its site. Streams are named site/name, and the site may be omitted for
// local ones. A Client must be used by only one goroutine.
type Client struct {
	cluster  cluster.Config
	refused  error                    // set if the configuration has a setting that clients do not support
	endpoint sitestore.StreamEndpoint // the gateway's address and token, cached until a connection fails
	// topologyID and secret are set in a worker. They are its login if it may not read the token.
	topologyID, secret string
}

// NewClient returns a Client for the site whose cluster state conf refers to. It opens nothing.
func NewClient(conf config.Conf) *Client {
	return &Client{
		cluster: cluster.ConfigFrom(conf), refused: config.Unsupported(conf, config.DaemonClient),
		topologyID: conf.String(config.StormId, ""), secret: conf.String(config.StormZookeeperTopologyAuthPayload, ""),
	}
}

func (c *Client) findEndpoint(ctx context.Context) error {
	if c.refused != nil {
		return c.refused
	}
	ctx, cancel := context.WithTimeout(ctx, ioTimeout)
	defer cancel()
	state, err := cluster.Connect(ctx, c.cluster, zap.NewNop())
	if err != nil {
		return err
	}
	defer state.Close()
	store := sitestore.New(state)
	if c.endpoint, err = store.StreamEndpoint(ctx); errors.Is(err, zk.ErrNoAuth) && c.topologyID != "" {
		c.endpoint, err = store.StreamAddress(ctx)
	}
	if err == nil && c.endpoint.Address == "" {
		return errors.New("no gateway has run in this cluster; see gust gateway --help, or try gust dev --sites 3")
	}
	return err
}

// open connects to the gateway and sends the first request.
func (c *Client) open(ctx context.Context, name string, r request) (l *lineConn, answer reply, err error) {
	r.Version, r.Stream = wireVersion, name
	if site, rest, ok := strings.Cut(name, "/"); ok {
		r.Site, r.Stream = site, rest
	}
	if c.endpoint.Address == "" {
		if err := c.findEndpoint(ctx); err != nil {
			return nil, answer, err
		}
	}
	conn, err := c.dial(ctx)
	if err == nil {
		l = newLineConn(conn, maxLine)
		if answer, err = l.call(ctx, r); err == nil {
			return l, answer, nil
		}
	}
	if answer.Error == "" {
		// The gateway may have restarted, which changes its token and possibly its port.
		c.endpoint = sitestore.StreamEndpoint{}
		err = fmt.Errorf("call the gateway: %w", err)
	}
	return nil, answer, err
}

// call sends a client's message and returns the reply. It closes the connection on any error.
func (l *lineConn) call(ctx context.Context, question any) (answer reply, err error) {
	defer context.AfterFunc(ctx, l.close)()
	if err = l.roundTrip(question, &answer); err == nil {
		err = answer.err()
	}
	if err != nil {
		l.close()
		return answer, cmp.Or(ctx.Err(), err)
	}
	return answer, nil
}

func (l *lineConn) close() {
	if l != nil {
		_ = l.conn.Close() // Everything that matters was confirmed by a reply.
	}
}

func (c *Client) once(ctx context.Context, name string, r request) error {
	l, _, err := c.open(ctx, name, r)
	l.close()
	return err
}

// Create registers a stream of this site. It may be repeated with the same definition.
func (c *Client) Create(ctx context.Context, name string, d query.Definition) error {
	return c.once(ctx, name, request{Do: doCreate, Definition: d})
}

// Remove deletes a stream of this site, with its rows, grants and subscriptions.
func (c *Client) Remove(ctx context.Context, name string) error {
	return c.once(ctx, name, request{Do: doRemove})
}

// Grant lets another site subscribe. It replaces any earlier grant for that site.
func (c *Client) Grant(ctx context.Context, name string, g query.Grant) error {
	return c.once(ctx, name, request{Do: doGrant, Grant: g})
}

// Revoke takes a site's grant away, which ends its subscriptions. Their positions are kept.
func (c *Client) Revoke(ctx context.Context, name, site string) error {
	return c.once(ctx, name, request{Do: doRevoke, Grant: query.Grant{Site: site}})
}

// Unsubscribe makes the owner forget a subscriber, which must not be connected.
func (c *Client) Unsubscribe(ctx context.Context, name, subscriber string) error {
	return c.once(ctx, name, request{Do: doUnsubscribe, Subscription: Subscription{Name: subscriber}})
}

// List returns the streams that a site has granted to this one, or this site's own streams if site is empty.
func (c *Client) List(ctx context.Context, site string) (streams []query.Status, err error) {
	l, answer, err := c.open(ctx, site+"/", request{Do: doList})
	l.close()
	if err == nil {
		err = json.Unmarshal(answer.Streams, &streams)
	}
	return streams, err
}
