// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file has a consumer's periodic work: it commits offsets, and follows the ends of the partitions.

import (
	"context"
	"maps"
	"slices"
	"time"
)

const (
	commitEvery = time.Second
	// endsEvery and renewEvery count ticks of commitEvery. Offsets are committed again even if they are unchanged, because Kafka expires
	// those of a group without members.
	endsEvery, renewEvery = 5, 600
	// lastCommitLimit is how long closing may wait for the last commit.
	lastCommitLimit = time.Second
)

func (c *Consumer) monitor(ctx context.Context) {
	ticker := time.NewTicker(commitEvery)
	defer ticker.Stop()
	sent := map[Partition]int64{}
	var commitFailed, endsFailed bool
	// warn reports only the first of a series of failures.
	warn := func(failed *bool, err error) {
		if err != nil && !*failed && ctx.Err() == nil {
			c.config.Warn(err)
		}
		*failed = err != nil
	}
	for tick := 1; ctx.Err() == nil; tick++ {
		select {
		case <-ctx.Done():
			continue
		case <-ticker.C:
		}
		if tick%renewEvery == 0 {
			clear(sent)
		}
		warn(&commitFailed, c.commitChanged(ctx, sent))
		if tick%endsEvery == 0 {
			warn(&endsFailed, c.followEnds(ctx))
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastCommitLimit)
	defer cancel()
	if err := c.commitChanged(last, sent); err != nil {
		c.config.Warn(err)
	}
}

func (c *Consumer) allQueues() map[Partition]*Queue {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.queues)
}

// commitChanged commits the offsets that differ from those in sent, and adds them there.
func (c *Consumer) commitChanged(ctx context.Context, sent map[Partition]int64) error {
	if c.config.Group == "" {
		return nil
	}
	changed := map[Partition]int64{}
	for p, q := range c.allQueues() {
		old, ok := sent[p]
		if offset := q.commit.Load(); offset >= 0 && (!ok || offset != old) {
			changed[p] = offset
		}
	}
	if err := Commit(ctx, c.Client, c.config.Group, changed); err != nil {
		return err
	}
	maps.Copy(sent, changed)
	return nil
}

// followEnds keeps the backlog current while nothing is fetched because of back-pressure.
func (c *Consumer) followEnds(ctx context.Context) error {
	queues := c.allQueues()
	ends, err := Offsets(ctx, c.Client, slices.Collect(maps.Keys(queues)), Latest)
	for p, q := range queues {
		if q.raiseEnd(ends[p]) {
			c.config.Wake()
		}
	}
	return err
}
