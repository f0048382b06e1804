// SPDX-License-Identifier: Apache-2.0

// This file talks to the state server of one machine.

package statectl

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

// Client is a connection to a state server.
type Client struct {
	conn net.Conn
	in   *wire.Reader
	out  wire.Builder
	next uint32
}

// With connects to the state server at a socket path, calls do, and closes the connection.
func With(ctx context.Context, path string, do func(*Client) error) error {
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", path)
	if err != nil {
		return fmt.Errorf("no state server at %s: is its supervisor up, and are you its user or root? (--all-machines asks Nimbus instead, and --socket names another server; for gust dev --dir DIR, set STORM_CONF_DIR=DIR/conf): %w", path, err)
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // this interrupts a request in progress
	defer stop()
	c := &Client{conn: conn, in: wire.NewReader(conn)}
	_, err = c.Ask(wire.Hello, func(b *wire.Builder) {
		b.U32(wire.Magic)
		b.U16(wire.Version)
	})
	if err == nil {
		err = do(c)
	}
	if closing := conn.Close(); ctx.Err() == nil {
		err = errors.Join(err, closing)
	}
	return err
}

// Ask sends one request and returns the fields of the answer, which are valid until the next call.
func (c *Client) Ask(kind wire.Type, body func(b *wire.Builder)) (*wire.Fields, error) {
	c.next++
	c.out.Begin(kind, c.next)
	if body != nil {
		body(&c.out)
	}
	frame, err := c.out.Frame()
	if err != nil {
		return nil, err
	}
	if _, err := c.conn.Write(frame); err != nil {
		return nil, fmt.Errorf("ask the state server: %w", err)
	}
	answer, err := c.in.Next()
	switch {
	case err != nil:
		return nil, fmt.Errorf("answer of the state server: %w", err)
	case answer.Type == wire.Error:
		return nil, wire.ReadError(wire.NewFields(answer.Body))
	case answer.Type != kind+wire.Answer:
		return nil, fmt.Errorf("answer of the state server: type %d: %w", answer.Type, wire.ErrMalformed)
	}
	return wire.NewFields(answer.Body), nil
}

// Filter selects states by name.
type Filter struct {
	// An empty string matches every value.
	Topology, Owner, Component string
	// Task is the index of a task within its component. A negative one matches every task.
	Task int32
}

// Matches reports whether the filter selects a state.
func (f *Filter) Matches(n stateapi.Name) bool {
	return (f.Topology == "" || f.Topology == n.Topology) && (f.Owner == "" || f.Owner == n.Owner) && f.Selection("").Has(n)
}

// Selection returns the filter's component and task, with a host that may be empty.
func (f *Filter) Selection(host string) inspect.Selection {
	selection := inspect.Selection{Component: f.Component, Host: host}
	if f.Task >= 0 {
		selection.Task = &f.Task
	}
	return selection
}

// List returns the states on the server that match the filter.
func (c *Client) List(filter Filter) ([]wire.Info, error) {
	f, err := c.Ask(wire.List, nil)
	if err != nil {
		return nil, err
	}
	infos := []wire.Info{}
	for range f.U32() {
		info := wire.ReadInfo(f)
		if f.Err() != nil {
			break
		}
		if filter.Matches(info.Name) && filter.Selection("").Includes(info.Definition) {
			infos = append(infos, info)
		}
	}
	return infos, f.End()
}
