// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the combiner, which aggregates records at the sender.

// A combiner that does not halve the number of rows is switched off, until bypassFactor times as many records have passed as it was
// judged by. Its trials therefore cost little, and it notices when the keys become fewer.
const bypassFactor = 64

type combinedPane[K comparable, A any] struct {
	start int64
	partials[K, A]
}

// combiner has an accumulator for each pane and key. It sends them all when it is full, and before each tag and barrier.
type combiner[K comparable, A any] struct {
	shape Shape
	out   *scatter[K, A]
	panes []*combinedPane[K, A]
	index map[int64]*combinedPane[K, A]
	// last is the pane of the last record. When the combiner is empty, it is a pane whose memory can be reused.
	last  *combinedPane[K, A]
	bytes int64
	// received and sent count rows since the combiner was last judged, and bypass counts the records that are still to pass it by.
	received, sent, bypass int64

	orders []uint32
	rows   columns[K, A]
	found  []slot
	at     slots
}

// bypasses reports whether the next n records should be sent without combining.
func (c *combiner[K, A]) bypasses(n int) bool {
	if c.bypass <= 0 {
		return false
	}
	c.bypass -= int64(n)
	return true
}

func combine[K comparable, V, A any](c *combiner[K, A], keys []K, values []V, times []int64, fold step[V, A]) error {
	stage := c.out.lane.stage
	c.orders = resized(c.orders, len(keys))
	rows := columns[K, V]{keys: keys, orders: c.orders, values: values, times: times}
	stage.orders(keys, rows.orders)
	for from := 0; from < len(keys); {
		start, n, err := c.shape.samePane(times[from:])
		if err != nil {
			return err
		}
		p := c.pane(start)
		absorb(&p.table, &rows, from, from+n, fold, &c.at)
		c.bytes += p.measure(c.out.lane, n)
		from += n
	}
	if c.received += int64(len(keys)); c.bytes >= stage.limits.combinerBytes {
		c.drain()
	}
	return nil
}

func (c *combiner[K, A]) pane(start int64) *combinedPane[K, A] {
	if len(c.panes) > 0 && c.last.start == start {
		return c.last
	}
	p := c.index[start]
	if p == nil {
		if p = c.last; p == nil || len(c.panes) > 0 {
			p = &combinedPane[K, A]{}
		}
		p.start, p.spread = start, combinerSpread
		c.index[start], c.panes = p, append(c.panes, p)
	}
	c.last = p
	return p
}

// drain moves all accumulators into batches, with the starts of their panes as times.
func (c *combiner[K, A]) drain() {
	for _, p := range c.panes {
		c.found = p.between(0, orderEnd, c.found)
		p.copyTo(&c.rows, c.found)
		c.rows.times = resized(c.rows.times, p.len)
		for i := range c.rows.times {
			c.rows.times[i] = p.start
		}
		c.out.add(c.rows.keys, c.rows.values, c.rows.times)
		clear(c.rows.values)
		c.sent += int64(p.len)
		p.reset()
		delete(c.index, p.start)
	}
	clear(c.panes)
	c.panes, c.bytes = c.panes[:0], 0
	if c.sent >= c.out.lane.stage.limits.combinerSample {
		if c.received < 2*c.sent {
			c.bypass = bypassFactor * c.received
		}
		c.received, c.sent = 0, 0
	}
}
