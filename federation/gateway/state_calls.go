// SPDX-License-Identifier: Apache-2.0

// This file passes the requests with which the home of a dataflow exports and imports its states to this site's Nimbus, which decides on
// them and audits them. internal/state/relay/sites.go describes the whole path.

package gateway

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

// maxStateStreams limits the streams of one peer, each of which takes a connection to Nimbus. An export needs about a dozen.
const maxStateStreams = 64

// serveStateCalls serves one stream of a peer.
func (g *Gateway) serveStateCalls(ctx context.Context, c *sites.Call) error {
	stored, _ := g.stateCalls.LoadOrStore(c.From.Name, make(chan struct{}, maxStateStreams))
	turns, _ := stored.(chan struct{})
	select {
	case turns <- struct{}{}:
		defer func() { <-turns }()
	default:
		return fmt.Errorf("site %s has too many requests about keyed state in progress", c.From.Name)
	}
	return g.withNimbus(ctx, func(nimbus localNimbus) error {
		if err := c.Answer(nil); err != nil {
			return err
		}
		return relay.ServeStream(ctx, c, peerCalls{nimbus, c.From.Name})
	})
}

// peerCalls is the relay.Caller for the requests of one peer.
type peerCalls struct {
	nimbus localNimbus
	peer   string
}

// Call passes on only the fields that a peer may choose. It always sets From, without which Nimbus would take the request for the gateway's own.
func (p peerCalls) Call(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	from := &relay.Origin{Site: p.peer, Proof: p.nimbus.proof}
	if r.From != nil {
		from.User = r.From.User
	}
	answer, err := relay.Over(p.nimbus.Client_()).Call(ctx, &relay.Request{
		Topology: r.Topology, Op: r.Op, Node: r.Node, Args: r.Args, From: from, Changes: r.Changes, Body: r.Body, Dst: r.Dst,
	})
	return answer, extension.WithCode(cmp.Or(extension.CodeOf(err), extension.Unavailable), err)
}
