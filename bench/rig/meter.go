// SPDX-License-Identifier: Apache-2.0

// This file counts the calls that a Nimbus answers.

package rig

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync/atomic"

	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/testbed"
)

// Meter stands in front of a Nimbus.
type Meter struct {
	Calls        atomic.Int64
	ln           net.Listener
	port, nimbus int
}

// NewMeter has all clients and daemons that start from now on reach the running Nimbus through a Meter, which must be run.
func (c *Cluster) NewMeter(ctx context.Context) (*Meter, error) {
	ports, err := testbed.Ports(1)
	if err != nil {
		return nil, err
	}
	m := &Meter{port: ports[0], nimbus: c.launcher.NimbusPort}
	c.launcher.NimbusPort = m.port
	if err := c.launcher.WriteConf(); err != nil {
		return nil, err
	}
	m.ln, err = new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprint("127.0.0.1:", m.port))
	return m, err
}

// Run passes calls on until ctx ends. What goes wrong ends a connection, and its caller tells.
func (m *Meter) Run(ctx context.Context) {
	const maxCallers = 1024
	// The port in a NimbusSummary: an i32 as field 2.
	field := func(port int) []byte { return binary.BigEndian.AppendUint32([]byte{8, 0, 2}, uint32(port)) }
	accept.Serve(ctx, m.ln, maxCallers, func(caller net.Conn, _ func()) {
		nimbus, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", m.nimbus))
		if err != nil {
			return
		}
		defer func() { _ = nimbus.Close() }()
		defer context.AfterFunc(ctx, func() { _ = nimbus.Close() })()
		answered := func(reply []byte) []byte {
			if m.Calls.Add(1); bytes.Contains(reply, []byte("getLeader")) { // or the caller would go round the meter
				return bytes.Replace(reply, field(m.nimbus), field(m.port), 1)
			}
			return reply
		}
		for err == nil {
			if err = passFrame(nimbus, caller, bytes.Clone); err == nil {
				err = passFrame(caller, nimbus, answered)
			}
		}
	})
}

func passFrame(to io.Writer, from io.Reader, edit func([]byte) []byte) error {
	var frame bytes.Buffer
	if _, err := io.CopyN(&frame, from, 4); err != nil {
		return err
	}
	if _, err := io.CopyN(&frame, from, int64(binary.BigEndian.Uint32(frame.Bytes()))); err != nil {
		return err
	}
	_, err := to.Write(edit(frame.Bytes()))
	return err
}
