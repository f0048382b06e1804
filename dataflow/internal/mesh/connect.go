// SPDX-License-Identifier: Apache-2.0

package mesh

// This file dials and accepts the connections.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/format/edgeproto"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
)

// The pause between two attempts to connect grows from firstPause to maxPause. A worker that starts does not wait for its peers'
// pauses to end, because it dials too.
const (
	firstPause = 5 * time.Millisecond
	maxPause   = 250 * time.Millisecond
)

// keepDialling connects to a peer whenever there is no connection, until wanted ends. A connection lasts until ctx ends.
func (m *Mesh) keepDialling(ctx, wanted context.Context, peer engine.Worker, d *dialer) {
	failures := failurelog.New(m.cfg.Log.With(zap.String("peer", d.addr)), "cannot connect to another worker", "connected to the other worker")
	for try := 0; wanted.Err() == nil; try++ {
		began := time.Now()
		if l := m.linkTo(peer); l != nil {
			failures.Report(nil)
			select {
			case <-l.done:
			case <-wanted.Done():
			}
		} else if conn, err := m.dial(wanted, peer, d.addr); err == nil {
			failures.Report(nil)
			m.carry(ctx, peer, conn, m.cfg.Self < peer)
		} else if wanted.Err() == nil {
			failures.Report(err)
		}
		if time.Since(began) > maxPause {
			try = 0
		}
		select {
		case <-time.After(backoff.Delay(firstPause, maxPause, try)):
		case <-d.wake:
		case <-wanted.Done():
		}
	}
}

// dial returns a connection that the peer has accepted.
func (m *Mesh) dial(ctx context.Context, peer engine.Worker, addr string) (net.Conn, error) {
	raw, err := (&net.Dialer{Timeout: m.cfg.Timeout}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	var answer []string
	conn, err := m.prepare(raw, m.cfg.Guard.Client)
	if err == nil {
		_, err = conn.Write(encodeTexts(m.cfg.Job, string(m.cfg.Self), string(peer)))
	}
	if err == nil {
		answer, err = readTexts(conn, 1)
	}
	if err == nil && answer[0] != "" {
		err = fmt.Errorf("the worker refused the connection: %q", answer[0])
	}
	if err != nil {
		_ = raw.Close() // it was never used
		return nil, err
	}
	return conn, nil
}

// prepare protects a new connection if secure is not nil, and sets the deadline for its greeting.
func (m *Mesh) prepare(conn net.Conn, secure workerauth.Secure) (_ net.Conn, err error) {
	if secure != nil {
		if conn, err = secure(conn); err != nil {
			return nil, err
		}
	}
	return conn, conn.SetDeadline(time.Now().Add(m.cfg.Timeout))
}

// greet answers the greeting of an accepted connection, and carries its frames if it is welcome.
func (m *Mesh) greet(ctx context.Context, raw net.Conn, known func()) {
	conn, err := m.prepare(raw, m.cfg.Guard.Server)
	if ctx.Err() != nil || errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
		return
	}
	if err != nil {
		m.refusals.Do(func() { m.cfg.Log.Warn("refused a connection", zap.Stringer("peer", raw.RemoteAddr()), zap.Error(err)) })
		return
	}
	var beginning [len(magic)]byte
	n, _ := io.ReadFull(conn, beginning[:]) // the next read fails too
	request := io.MultiReader(bytes.NewReader(beginning[:n]), conn)
	if m.cfg.Edges != nil && string(beginning[:]) == edgeproto.Magic {
		m.cfg.Edges.greet(request, conn, known)
		return
	}
	greeting, err := readTexts(request, 3)
	if err == nil {
		err = m.admit(greeting[0], engine.Worker(greeting[1]), engine.Worker(greeting[2]))
	}
	if err != nil {
		m.cfg.Log.Debug("refused a connection", zap.Stringer("peer", conn.RemoteAddr()), zap.Error(err))
		_, _ = conn.Write(encodeTexts(err.Error())) // the caller logs it if it lasts
		return
	}
	known()
	if _, err := conn.Write(encodeTexts("")); err == nil { // otherwise the peer dials again
		m.carry(ctx, engine.Worker(greeting[1]), conn, true)
	}
}

// admit returns the reason for refusing a greeting, if there is one.
func (m *Mesh) admit(job string, from, to engine.Worker) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	switch d := m.dialers[from]; {
	case job != m.cfg.Job:
		return errors.New("this port belongs to another topology, or to another replica of it")
	case to != m.cfg.Self || from == to:
		return errors.New("this port belongs to another slot")
	case d == nil && len(m.links) >= maxLinks:
		return errors.New("this worker has too many connections")
	case d != nil && to < from:
		signal(d.wake)
		return errors.New("this worker will call back")
	}
	return nil
}
