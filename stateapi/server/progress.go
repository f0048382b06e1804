// SPDX-License-Identifier: Apache-2.0

// This file tells a waiting client that the server is alive, and whether the work that it waits for advances.

package server

import (
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/wire"
)

// noticeEvery is the interval between two notices about one request.
const noticeEvery = 200 * time.Millisecond

// progressSource is implemented by a Store that tracks long work.
type progressSource interface {
	Progress(name stateapi.Name) shard.Progress
}

// notices sends the wire.Progress frames of one connection.
type notices struct {
	mu      sync.Mutex // held while a notice is written, so that none is sent during the answer; guards all below
	timer   *time.Timer
	state   stateapi.Name // the state that the client has last asked to open
	request uint32
	running bool // the request has not been answered
}

// noteState names the state to which further notices refer.
func (c *client) noteState(name stateapi.Name) {
	if n := c.notices; n != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.state = name
	}
}

// beginNotices starts to send notices about a request, if the client has asked for them.
func (c *client) beginNotices(request uint32) {
	n := c.notices
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.request = request
	n.running = true
	if n.timer == nil {
		n.timer = time.AfterFunc(noticeEvery, c.repeatNotice)
		return
	}
	n.timer.Reset(noticeEvery)
}

func (c *client) repeatNotice() {
	n := c.notices
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running {
		c.sendNotice()
		n.timer.Reset(noticeEvery)
	}
}

// endNotices stops the notices before the answer. It sends a last one if the client is going to repeat its request.
func (c *client) endNotices(repeats bool) {
	n := c.notices
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.running = false
	n.timer.Stop()
	if repeats {
		c.sendNotice()
	}
}

// sendNotice closes the connection if it cannot write, because half a frame may have been sent. The caller holds the mu of the notices.
func (c *client) sendNotice() {
	var p shard.Progress
	if source, ok := c.server.store.(progressSource); ok {
		p = source.Progress(c.notices.state)
	}
	var out wire.Builder
	out.Begin(wire.Progress, c.notices.request)
	out.U64(p.Steps)
	out.String(describeProgress(p))
	frame, err := out.Frame()
	if err == nil {
		err = c.conn.SetWriteDeadline(time.Now().Add(c.server.limits.frame))
	}
	if err == nil {
		_, err = c.conn.Write(frame)
	}
	if err != nil {
		c.close()
	}
}

func describeProgress(p shard.Progress) string {
	if p.Phase == "" {
		return ""
	}
	return termtext.BytesOf(p.Done, p.Total) + " " + string(p.Phase)
}
