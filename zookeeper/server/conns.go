// SPDX-License-Identifier: Apache-2.0

// This file holds the set of open connections.

package server

import (
	"container/list"

	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

// conns holds the open connections, and lists those without a session in order of arrival. Server.mu guards it.
type conns struct {
	limit      int
	maxWaiting int                     // bounds those without a session, unless it is 0
	files      *fdlimit.Share          // each connection takes one descriptor
	open       map[*conn]*list.Element // the element of waiting, or nil if it has a session
	waiting    *list.List
	closed     bool
}

func newConns(limit int, files *fdlimit.Share) conns {
	return conns{limit: limit, files: files, open: map[*conn]*list.Element{}, waiting: list.New()}
}

func (cs *conns) len() int { return len(cs.open) }

// room takes a file descriptor for one more connection. If necessary, it closes a connection that has no session.
func (cs *conns) room() bool {
	if cs.maxWaiting > 0 && cs.waiting.Len() >= cs.maxWaiting {
		cs.evict()
	}
	if cs.len() < cs.limit && cs.files.Take() {
		return true
	}
	return cs.evict() && cs.files.Take()
}

func (cs *conns) add(c *conn) { cs.open[c] = cs.waiting.PushBack(c) }

func (cs *conns) greeted(c *conn) {
	if el := cs.open[c]; el != nil {
		cs.waiting.Remove(el)
		cs.open[c] = nil
	}
}

func (cs *conns) remove(c *conn) {
	cs.greeted(c)
	if _, ok := cs.open[c]; ok {
		delete(cs.open, c)
		cs.files.Give()
	}
}

// evict closes the connection that has waited longest without starting a session.
func (cs *conns) evict() bool {
	el := cs.waiting.Front()
	if el == nil {
		return false
	}
	c := el.Value.(*conn) //nolint:errcheck,forcetypeassert // only add puts values in
	cs.remove(c)
	c.close()
	return true
}

func (cs *conns) all() []*conn {
	out := make([]*conn, 0, len(cs.open))
	for c := range cs.open {
		out = append(out, c)
	}
	return out
}
