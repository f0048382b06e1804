// SPDX-License-Identifier: Apache-2.0

// This file keeps a client's tuples while its worker is away, and hands them to the client of the worker that then has their task. Only
// messages that were never written to a socket are kept, because a repeated ack would cancel itself.

package link

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/tuple"
)

const (
	// provenAfter is how long a connection must last to end an outage. A successor that crashes sooner does not renew the patience.
	provenAfter = 15 * time.Second
	// MaxKept is how many bytes a worker keeps for all absent workers together. Senders wait from markBytes for one worker on, or from
	// nearlyAll for all, so only those that cannot wait reach it. After a crash, their further tuples are dropped.
	MaxKept   = 32 << 20
	markBytes = 2 << 20
	nearlyAll = MaxKept / 2
	// ageEvery is the time between two looks at the age of the outage and of the kept tuples.
	ageEvery = 250 * time.Millisecond
)

// outage is a time in which a client has had no lasting connection.
type outage struct {
	began time.Time
	// connected is when the present connection was made, and zero without one.
	connected time.Time
	gateway   gatewayTerms
}

// gatewayTerms is what a gateway has said about the tuples that wait for it. It is zero for a worker.
type gatewayTerms struct {
	// isAwaited says that the patience never ends, except for shedTasks.
	isAwaited bool
	shedTasks []int32
}

// afterEnd returns the outage that follows the end of the connection.
func (o outage) afterEnd(now time.Time) outage {
	if !o.connected.IsZero() && now.Sub(o.connected) >= provenAfter {
		return outage{began: now, gateway: o.gateway}
	}
	return outage{began: o.began, gateway: o.gateway}
}

// keptMessage waits for a connection.
type keptMessage struct {
	tuple.Message
	since time.Time
	size  int
}

// keep takes messages that have to wait in kept, and drops those that do not fit. The caller holds mu.
func (c *Client) keep(batch []tuple.Message, since time.Time) {
	for _, m := range batch {
		switch {
		case m.Task == noteTask:
		case c.mayKeep(m):
			size := m.Tuple.Size()
			c.kept = append(c.kept, keptMessage{m, since, size})
			c.keptBytes += size
			c.cfg.Kept.Add(int64(size))
		default:
			c.drop(m)
		}
	}
	if !c.ready.Load() {
		c.full.Store(c.keepsEnough())
	}
}

// keepFirst is keep for messages that are older than the kept ones.
func (c *Client) keepFirst(batch []tuple.Message, since time.Time) {
	later := c.kept
	c.kept = nil
	c.keep(batch, since)
	c.kept = append(c.kept, later...)
	c.full.Store(c.keepsEnough())
}

// keepsEnough reports whether senders must wait for a connection. The caller holds mu.
func (c *Client) keepsEnough() bool {
	isFull := len(c.kept) >= c.cfg.Mark || c.keptBytes >= markBytes || c.cfg.Kept.Load() >= nearlyAll
	return c.isPatient && isFull
}

// mayKeep reports whether there is room for a message. The caller holds mu.
func (c *Client) mayKeep(m tuple.Message) bool {
	switch {
	case c.ready.Load():
		return true
	case c.sheds(m.Task):
		return false
	case !c.isPatient:
		return c.cfg.Patience == 0 && len(c.kept) < c.cfg.Mark
	case m.Tuple.OfTrees():
		return true
	case c.cfg.Kept.Load() < MaxKept:
		return true
	}
	mayLose := !c.outage.gateway.isAwaited && !c.cfg.IsPlanned()
	return !mayLose && len(c.kept) < c.cfg.Hard
}

func (c *Client) drop(m tuple.Message) {
	c.lost.Add(1)
	if !m.Tuple.OfTrees() {
		c.cfg.Dropped()
	}
}

// watchOutages ends the patience, and discards the kept tuples whose trees have timed out, until ctx ends.
func (c *Client) watchOutages(ctx context.Context) {
	for {
		var again <-chan time.Time
		if c.age(time.Now()) {
			again = time.After(ageEvery)
		}
		select {
		case <-again:
		case <-c.away:
		case <-ctx.Done():
			return
		}
	}
}

// age reports whether the client is still waiting for a connection.
func (c *Client) age(now time.Time) bool {
	c.mu.Lock()
	if c.ready.Load() || !c.isPatient {
		c.mu.Unlock()
		return false
	}
	isRecent := now.Sub(c.outage.began) < max(c.cfg.Patience, c.cfg.Expect)
	c.isPatient = c.outage.gateway.isAwaited || isRecent
	beginsToShed := !isRecent && c.shedding.Swap(new(c.outage.gateway.shedTasks)) == nil
	givesUp := !c.isPatient && c.cfg.Patience > 0
	c.removeKept(func(m keptMessage) bool {
		isTracked := m.Tuple.Tracked() && !m.Tuple.OfTrees() // An ack has a root too, and a gateway repeats the tuple without it.
		hasTimedOut := c.cfg.Timeout > 0 && isTracked && now.Sub(m.since) > c.cfg.Timeout
		isGivenUp := givesUp || c.sheds(m.Task)
		if hasTimedOut {
			c.lost.Add(1)
		} else if isGivenUp {
			c.drop(m.Message)
		}
		return hasTimedOut || isGivenUp
	})
	isFull := c.keepsEnough()
	wasFull := c.full.Swap(isFull)
	waits := c.isPatient
	c.mu.Unlock()
	hasRoomAgain := wasFull && !isFull
	if hasRoomAgain || beginsToShed {
		c.cfg.Notify()
	}
	return waits
}

// sheds reports whether the tuples for a task are dropped, although the client still waits for its gateway.
func (c *Client) sheds(task int32) bool {
	tasks := c.shedding.Load()
	return tasks != nil && slices.Contains(*tasks, task)
}

// Unsent is what a client has not written for some tasks.
type Unsent struct {
	messages []keptMessage
	// began is the beginning of the outage, and zero unless the tasks have had one.
	began   time.Time
	gateway gatewayTerms
}

// Withdraw takes the unwritten messages for the tasks that have moved. If there are any, it drops the queued notes, which must not
// overtake them.
func (c *Client) Withdraw(hasMoved func(task int32) bool) Unsent {
	now := time.Now()
	c.mu.Lock()
	var u Unsent
	if !c.ready.Load() && slices.ContainsFunc(c.formerTasks, hasMoved) {
		u.began = c.outage.began
		u.gateway = c.outage.gateway
	}
	c.queue = slices.DeleteFunc(c.queue, func(m tuple.Message) bool {
		moves := m.Task != noteTask && hasMoved(m.Task)
		if moves {
			u.messages = append(u.messages, keptMessage{Message: m, since: now})
			c.refund(m.Task)
		}
		return moves
	})
	c.removeKept(func(m keptMessage) bool {
		if hasMoved(m.Task) {
			u.messages = append(u.messages, m)
		}
		return hasMoved(m.Task)
	})
	if len(u.messages) > 0 {
		c.queue = slices.DeleteFunc(c.queue, func(m tuple.Message) bool { return m.Task == noteTask })
	}
	if len(c.kept)+len(c.queue) < c.cfg.Mark && c.keptBytes < markBytes {
		c.full.Store(false)
	}
	for task := range c.behind {
		if hasMoved(int32(task)) {
			c.behind[task].Store(false)
		}
	}
	c.mu.Unlock()
	return u
}

// refund returns the credit of a tuple that will not be sent. The caller holds mu.
func (c *Client) refund(task int32) {
	if uint(task) < uint(len(c.flow)) {
		f := &c.flow[task]
		f.sent--
		c.blocked[task].Store(f.sent >= f.allowed)
	}
}

// Messages returns the messages in their order.
func (u Unsent) Messages() []tuple.Message {
	batch := make([]tuple.Message, len(u.messages))
	for i, m := range u.messages {
		batch[i] = m.Message
	}
	return batch
}

// Inherit takes what another client has not written. Without a connection, it also continues that client's outage.
func (c *Client) Inherit(u Unsent) {
	c.mu.Lock()
	if c.ready.Load() {
		c.mu.Unlock()
		c.Send(u.Messages())
		return
	}
	defer c.mu.Unlock()
	if !u.began.IsZero() && u.began.Before(c.outage.began) {
		c.outage.began = u.began
	}
	if u.gateway.isAwaited {
		c.outage.gateway = u.gateway
	}
	for _, m := range u.messages {
		c.keep([]tuple.Message{m.Message}, m.since)
	}
}
