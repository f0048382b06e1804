// SPDX-License-Identifier: Apache-2.0

// This file gives the tuples that were kept for a worker to its successor, in batches and only while their task has room. A slow task
// holds up neither the others nor the acks.

package link

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/tuple"
)

const (
	// A task gets so many kept tuples or bytes at a time.
	catchUpTuples = 256
	catchUpBytes  = 256 << 10
	// catchUpEvery is the pause between two batches, which lets the receiver's back-pressure arrive.
	catchUpEvery = 2 * time.Millisecond
)

func (c *Client) isCatchingUp() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.kept) > 0
}

// catchUp queues the next batch of each task.
func (c *Client) catchUp() { c.queueKept(true) }

// queueKept moves tuples from kept to the queue. It moves all unless isPaced is set, as a worker that stops must.
func (c *Client) queueKept(isPaced bool) {
	c.mu.Lock()
	if len(c.kept) == 0 || !c.ready.Load() {
		c.mu.Unlock()
		return
	}
	isPaced = isPaced && !c.outage.gateway.isAwaited // A gateway reads at its own pace.
	type share struct {
		tuples, bytes int
		isBehind      bool
	}
	shares := make([]share, len(c.blocked))
	var batch []tuple.Message
	c.removeKept(func(m keptMessage) bool {
		if isPaced && uint(m.Task) < uint(len(shares)) && !m.Tuple.OfTrees() {
			s := &shares[m.Task]
			s.isBehind = s.isBehind || s.tuples >= catchUpTuples || s.bytes >= catchUpBytes || c.blocked[m.Task].Load()
			if s.isBehind {
				return false
			}
			s.tuples++
			s.bytes += m.size
		}
		batch = append(batch, m.Message)
		return true
	})
	c.enqueue(batch)
	hasCaughtUp := false
	for task, s := range shares {
		wasBehind := c.behind[task].Swap(s.isBehind)
		hasCaughtUp = hasCaughtUp || wasBehind != s.isBehind
	}
	remain := len(c.kept) > 0
	c.mu.Unlock()
	if hasCaughtUp || !remain {
		c.cfg.Notify()
	}
}

// removeKept removes some kept messages, which it visits in their order. The caller holds mu.
func (c *Client) removeKept(goes func(keptMessage) bool) {
	before := c.keptBytes
	c.kept = slices.DeleteFunc(c.kept, func(m keptMessage) bool {
		if !goes(m) {
			return false
		}
		c.keptBytes -= m.size
		return true
	})
	if len(c.kept) == 0 {
		c.kept = nil
	}
	c.cfg.Kept.Add(int64(c.keptBytes - before))
}
