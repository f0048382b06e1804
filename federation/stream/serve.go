// SPDX-License-Identifier: Apache-2.0

// This file answers requests, of this site's clients and of other sites, and passes on those that are for another site.

package stream

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/gust-stream/gust/federation/sites"
)

// shows says whether a client begins with the token.
func shows(conn net.Conn, token string) bool {
	shown := make([]byte, len(token))
	_ = conn.SetReadDeadline(time.Now().Add(sites.Patience)) // if it is closed, the read says so
	_, err := io.ReadFull(conn, shown)
	return err == nil && subtle.ConstantTimeCompare(shown, []byte(token)) == 1
}

// Answer serves another site. It never passes a request on: a grant is for this site, and not for its peers.
func (h *Hub) Answer(ctx context.Context, c *sites.Call) error {
	if err := c.Answer(struct{}{}); err != nil {
		return err
	}
	l, r := newLine(c, maxPeerLine), request{}
	if err := l.hear(&r); err != nil {
		return err
	}
	l.end(h.serve(ctx, l, c.From.Name, r))
	return nil
}

func (h *Hub) serveClient(ctx context.Context, l *line, mesh *sites.Mesh) error {
	var r request
	if err := l.hear(&r); err != nil {
		return err
	}
	if r.Site == "" || r.Site == h.cfg.Site {
		return h.serve(ctx, l, h.cfg.Site, r)
	}
	if text, _ := json.Marshal(r); len(text) >= maxPeerLine { // it was JSON a moment ago
		return refusef("a request to another site has less than %d bytes", maxPeerLine)
	}
	conn, err := mesh.Open(ctx, r.Site, Kind, nil, &struct{}{})
	if err != nil {
		return fmt.Errorf("call site %s: %w", r.Site, err)
	}
	defer conn.End()
	var message json.RawMessage
	for far, question := newLine(conn, maxLine), any(r); ; question = message {
		if err := far.ask(question, &message); err != nil {
			return fmt.Errorf("site %s: %w", r.Site, err)
		}
		if err := l.ask(message, &message); err != nil {
			return err
		}
	}
}

// serve does what a site asks, which may be this one.
func (h *Hub) serve(ctx context.Context, l *line, site string, r request) (err error) {
	h.mu.Lock()
	o, running, foreign := h.streams[r.Stream], h.streams != nil, site != h.cfg.Site
	h.mu.Unlock()
	switch {
	case r.Version != wireVersion:
		return refusef("request of version %d, site %s knows %d", r.Version, h.cfg.Site, wireVersion)
	case !running:
		return fmt.Errorf("the gateway of site %s is starting or ending", h.cfg.Site)
	case r.Do == doList:
		streams, _ := json.Marshal(h.list(site)) // texts and whole numbers
		return l.say(reply{Streams: streams})
	case foreign && r.Do != doSubscribe && r.Do != doUnsubscribe:
		return refusef("only site %s itself may do that to its streams", h.cfg.Site)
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
		err = o.grant(r.Grant)
	case r.Do == doRevoke:
		err = o.revoke(r.Grant.Site)
	default:
		return refusef("unknown request %.80q", r.Do)
	}
	if err != nil {
		return err
	}
	return l.say(reply{})
}

func (o *owned) takeRows(ctx context.Context, l *line) error {
	for answer := (reply{Schema: o.terms.Definition.Schema}); ; answer = (reply{}) {
		var rows []json.RawMessage
		if err := l.ask(answer, &rows); err != nil {
			return err
		}
		if len(rows) == 0 {
			continue
		}
		if err := o.tail.add(ctx, rows); err != nil {
			return err
		}
	}
}
