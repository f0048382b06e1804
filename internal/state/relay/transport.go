// SPDX-License-Identifier: Apache-2.0

// This file carries calls over Thrift.

package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
)

// idleTime is how long a Client keeps connections that it does not use.
const idleTime = 5 * time.Second

// Serve registers c as the handler of both Thrift calls.
func Serve(p thrift.TProcessor, c Caller) {
	for _, call := range []extension.Call{extension.ReadState, extension.ChangeState} {
		call.ServeBulk(p, func(ctx context.Context, request extension.Payload, dst []byte) (extension.Payload, error) {
			r, err := decodeRequest(request.Head)
			if err != nil {
				return extension.Payload{}, Errorf(extension.Invalid, "read the request: %w", err)
			}
			r.Changes, r.Body, r.Dst = call == extension.ChangeState, request.Body, dst
			answer, err := c.Call(ctx, r)
			if err != nil {
				return extension.Payload{}, err
			}
			head, err := packHead(answer.Result)
			return extension.Payload{Head: head, Body: answer.Body}, err
		})
	}
}

func decodeRequest(head []byte) (*Request, error) {
	text, err := unpackHead(head)
	if err != nil {
		return nil, err
	}
	r := &Request{}
	return r, decodeStrictly(text, r)
}

// Over returns a Caller that uses one existing connection, and therefore makes one call at a time.
func Over(c thrift.TClient) Caller { return connection{c} }

type connection struct{ server thrift.TClient }

func (c connection) Call(ctx context.Context, r *Request) (*Answer, error) {
	head, err := json.Marshal(r)
	if err == nil {
		head, err = packHead(head)
	}
	if err != nil {
		return nil, fmt.Errorf("encode the request %s: %w", r.Op, err)
	}
	call := extension.ReadState
	if r.Changes {
		call = extension.ChangeState
	}
	answer, err := call.Exchange(ctx, c.server, extension.Payload{Head: head, Body: r.Body}, r.Dst)
	if refusesSites(err) {
		return nil, Errorf(extension.Invalid, "Nimbus runs a release of gust that cannot export or import the states of several sites; upgrade it")
	}
	if e, ok := errors.AsType[thrift.TApplicationException](err); ok && e.TypeId() == thrift.UNKNOWN_METHOD {
		return nil, fmt.Errorf("the daemon is Apache Storm's, or of a release of gust that gives no remote access to keyed state: %w", err)
	}
	if err != nil {
		return nil, err
	}
	result, err := unpackHead(answer.Head)
	if err != nil {
		return nil, fmt.Errorf("read the answer to %s: %w", r.Op, err)
	}
	return &Answer{Result: result, Body: answer.Body}, nil
}

// Conn is a Thrift connection, such as an *rpc.Client.
type Conn interface {
	thrift.TClient
	Close() error
}

// Client is a Caller with a pool of connections. It is safe for concurrent use, and holds nothing while it is not used.
type Client struct {
	dial func(context.Context) (Conn, error)

	mu    sync.Mutex // guards the fields below
	idle  []idleConn
	timer *time.Timer // closes the idle connections
}

type idleConn struct {
	Conn
	since time.Time
}

// NewClient returns a Client that opens connections with dial when it needs them.
func NewClient(dial func(context.Context) (Conn, error)) *Client { return &Client{dial: dial} }

// Call implements Caller.
func (c *Client) Call(ctx context.Context, r *Request) (*Answer, error) {
	conn := c.take()
	if conn == nil {
		var err error
		if conn, err = c.dial(ctx); err != nil {
			return nil, err
		}
	}
	answer, err := Over(conn).Call(ctx, r)
	if code := extension.CodeOf(err); err != nil && (code == "" || code == extension.Unavailable) {
		_ = conn.Close() // It is broken or leads to a former leader, and so probably do the others.
		c.Close()
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle = append(c.idle, idleConn{conn, time.Now()})
	if c.timer == nil {
		c.timer = time.AfterFunc(idleTime, c.Close)
	} else {
		c.timer.Reset(idleTime)
	}
	return answer, err
}

// take returns the connection that was used last, or nil. It closes those that have been idle for idleTime, as the server may have done.
func (c *Client) take() Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.idle) > 0 && time.Since(c.idle[0].since) > idleTime {
		_ = c.idle[0].Close() // no call is in progress
		c.idle = c.idle[1:]
	}
	if len(c.idle) == 0 {
		return nil
	}
	conn := c.idle[len(c.idle)-1].Conn
	c.idle = c.idle[:len(c.idle)-1]
	return conn
}

// Close closes the idle connections. The Client can still be used afterwards.
func (c *Client) Close() {
	c.mu.Lock()
	idle := c.idle
	if c.timer != nil {
		c.timer.Stop()
	}
	c.idle, c.timer = nil, nil
	c.mu.Unlock()
	for _, conn := range idle {
		_ = conn.Close() // no call is in progress
	}
}
