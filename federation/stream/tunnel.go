// SPDX-License-Identifier: Apache-2.0

// This file lets Nimbus reach the gateway of another site through the Hub's port, which is the one that the gateway has for the daemons and
// commands of its site. internal/state/relay/sites.go describes what passes through such a tunnel.
//
// The Hub answers the request twice: when it has accepted it, and when the other site has. From then on it only copies bytes.
// nimbus/internal/states/tunnel.go is the client.

package stream

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/gust-stream/gust/federation/sites"
)

// TunnelKind is the kind of the streams between gateways that tunnels use. It is sent over the network and must not change.
const TunnelKind = "state-calls"

// serveTunnel joins a client to another site. A topology's login is not enough, because the other site would give it the states of all
// topologies of this one. Neither end sends anything between the messages, so no bytes are left in their buffers.
func serveTunnel(ctx context.Context, l *lineConn, account Account, r request, mesh *sites.Mesh) error {
	if account != (Account{}) {
		return refusef("a topology cannot open a tunnel")
	}
	if err := l.send(reply{}); err != nil {
		return err
	}
	far, err := mesh.Open(ctx, r.Peer, TunnelKind, nil, new(struct{}))
	if err != nil {
		return err
	}
	defer far.End()
	if err := errors.Join(l.send(reply{}), l.conn.SetDeadline(time.Time{})); err != nil {
		return err
	}
	pass := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from) // Both ends notice the closed connection.
		_ = errors.Join(l.conn.Close(), far.Close())
	}
	var other sync.WaitGroup
	other.Go(func() { pass(far, l.conn) })
	pass(l.conn, far)
	other.Wait()
	return nil
}
