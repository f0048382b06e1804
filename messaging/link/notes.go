// SPDX-License-Identifier: Apache-2.0

// This file says who is at the other end of a client's connection, and carries the notes of package inquiry to that worker.

package link

import (
	"errors"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/tuple"
)

// noteTask marks a note in a client's queue. Its tuple has the encoded note as its only value.
const noteTask = -1

var errOtherWorker = errors.New("the worker on this port has another topology or other tasks, and is probably about to be replaced")

func payloadOf(note tuple.Message) []byte {
	payload, _ := note.Tuple.Values[0].([]byte) // SendNote has put it there.
	return payload
}

// Member returns the worker at the other end. It is 0 without a connection, for a worker that does not read notes, and while a note
// would overtake kept tuples.
func (c *Client) Member() inquiry.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.member()
}

func (c *Client) member() inquiry.Member {
	if !c.ready.Load() || len(c.kept) > 0 {
		return 0
	}
	return inquiry.ParseGreeting(c.greeting.Worker).Member
}

// SendNote queues an encoded note behind the tuples. It drops the note unless the client is connected to that member.
func (c *Client) SendNote(to inquiry.Member, note []byte) {
	c.mu.Lock()
	if to != 0 && c.member() == to {
		c.queue = append(c.queue, tuple.Message{Task: noteTask, Tuple: &tuple.Tuple{Values: []any{note}}})
	}
	c.mu.Unlock()
	raise(c.wake)
}

// Silence returns for how long the worker has said nothing. A Go worker says something every second.
func (c *Client) Silence() time.Duration { return time.Since(c.made) - time.Duration(c.heard.Load()) }

// SetTasks says which tasks the assignment gives to the worker. It must precede their first tuples, because an earlier worker may still
// have the port. The client then keeps the tuples until the right worker listens.
func (c *Client) SetTasks(tasks []int32) {
	c.mu.Lock()
	c.formerTasks = c.tasks
	c.tasks = tasks
	isOutdated := c.ready.Load() && !c.fits(c.greeting)
	c.mu.Unlock()
	if !isOutdated {
		return
	}
	c.end()
	if s := c.current.Load(); s != nil {
		_ = s.conn.Close() // The session reports why it has ended.
	}
}

// fits reports whether the worker that has sent a status may get this client's tuples. The caller holds mu.
func (c *Client) fits(status kryo.Status) bool {
	greeting := inquiry.ParseGreeting(status.Worker)
	if greeting.Leaving {
		return false
	}
	if c.cfg.TopologyID != "" && !greeting.Serves(inquiry.Checksum(c.cfg.TopologyID)) {
		return false
	}
	isUnlisted := func(task int32) bool {
		return !slices.Contains(status.Free, task) && !slices.Contains(status.Blocked, task)
	}
	return !greeting.OwnTasksOnly || !slices.ContainsFunc(c.tasks, isUnlisted)
}

// raise wakes the goroutine that waits for a channel with room for one.
func raise(signal chan struct{}) {
	select {
	case signal <- struct{}{}:
	default:
	}
}
