// SPDX-License-Identifier: Apache-2.0

// This file serves the requests of local clients and of other sites, and forwards the clients' requests for streams of
// other sites.

package stream

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/gust-stream/gust/federation/sites"
)

// Answer serves a request from another site. It never forwards one, because a grant to this site does not extend to its
// peers.
func (h *Hub) Answer(ctx context.Context, c *sites.Call) error {
	if err := c.Answer(struct{}{}); err != nil {
		return err
	}
	l, r := newLineConn(c, maxPeerLine), request{}
	if err := l.receive(&r); err != nil {
		return err
	}
	h.bindGrants()
	l.end(h.serve(ctx, l, c.From.Name, r))
	return nil
}

// serveClient serves a local client. For a stream of another site, it relays messages in both directions and stores
// nothing. account is zero for a client that has presented the token.
func (h *Hub) serveClient(ctx context.Context, l *lineConn, account Account, mesh *sites.Mesh) error {
	var r request
	if err := l.receive(&r); err != nil {
		return err
	}
	if r.Do == doTunnel {
		return serveTunnel(ctx, l, account, r, mesh)
	}
	confinedTo := account.Site
	if r.Site == "" || r.Site == h.cfg.Site {
		return h.serve(ctx, l, cmp.Or(confinedTo, h.cfg.Site), r)
	}
	if confinedTo != "" && r.Site != confinedTo {
		return refusef("a topology of site %s cannot use what site %s has granted to site %s", confinedTo, r.Site, h.cfg.Site)
	}
	if text, _ := json.Marshal(r); len(text) >= maxPeerLine { // r was just decoded from JSON.
		return refusef("a request to another site must be smaller than %d bytes", maxPeerLine)
	}
	if r.Do == doSubscribe && h.onSubscribe != nil {
		if err := h.onSubscribe(ctx, r.Site); err != nil {
			return fmt.Errorf("record that this site reads a stream of site %s: %w", r.Site, err)
		}
	}
	conn, err := mesh.Open(ctx, r.Site, Kind, nil, &struct{}{})
	if err != nil {
		return fmt.Errorf("connect to site %s: %w", r.Site, err)
	}
	defer conn.End()
	var message json.RawMessage
	for far, question := newLineConn(conn, maxLine), any(r); ; question = message {
		if err := far.roundTrip(question, &message); err != nil {
			return fmt.Errorf("site %s: %w", r.Site, err)
		}
		if err := l.roundTrip(message, &message); err != nil {
			return err
		}
	}
}

// serve carries out a request from a site, which may be this one.
func (h *Hub) serve(ctx context.Context, l *lineConn, site string, r request) (err error) {
	h.mu.Lock()
	o := h.streams[r.Stream]
	running := h.streams != nil
	foreign := site != h.cfg.Site
	h.mu.Unlock()
	switch {
	case r.Version != wireVersion:
		return refusef("the request has protocol version %d, but site %s supports only version %d", r.Version, h.cfg.Site, wireVersion)
	case !running:
		return fmt.Errorf("the gateway of site %s is starting or stopping", h.cfg.Site)
	case r.Do == doList:
		streams, _ := json.Marshal(h.list(site)) // Strings and integers always encode.
		return l.send(reply{Streams: streams})
	case foreign && r.Do != doSubscribe && r.Do != doUnsubscribe:
		return refusef("only site %s itself may change or publish to its streams", h.cfg.Site)
	case o != nil && o.elsewhere != nil && r.Do != doRemove:
		return o.unavailableFor(site)
	case foreign && (o == nil || o.fault != nil):
		return notGranted(h.cfg.Site+"/"+r.Stream, site)
	case r.Do == doCreate:
		err = h.create(ctx, r.Stream, r.Definition)
	case o == nil:
		return refusef("site %s has no stream %q", site, r.Stream)
	case r.Do == doRemove:
		err = h.remove(ctx, r.Stream)
	case o.fault != nil:
		return refusedError{o.fault}
	case r.Do == doSubscribe:
		return o.feed(ctx, l, site, r)
	case r.Do == doPublish:
		return o.takeRows(ctx, l)
	case r.Do == doUnsubscribe:
		err = o.unsubscribe(site, r.Subscription.Name)
	case r.Do == doGrant:
		err = h.grant(o, r.Grant)
	case r.Do == doRevoke:
		err = o.revoke(r.Grant.Site)
	default:
		return refusef("unknown request %.80q", r.Do)
	}
	if err == nil {
		err = h.awaitMirrors(ctx, r.Stream)
	}
	if err != nil {
		return err
	}
	return l.send(reply{})
}

// takeRows serves a publisher. It sends the schema, and then confirms each batch once it is durable.
func (o *ownedStream) takeRows(ctx context.Context, l *lineConn) error {
	for answer := (reply{Schema: o.terms.Definition.Schema}); ; answer = (reply{}) {
		var rows []json.RawMessage
		if err := l.roundTrip(answer, &rows); err != nil {
			return err
		}
		if len(rows) == 0 {
			continue
		}
		if err := o.rowLog.add(ctx, rows); err != nil {
			return err
		}
	}
}
