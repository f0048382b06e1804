// SPDX-License-Identifier: Apache-2.0

package client

// This file decides when a busy task commits. Java's CommitPace and Python's _pace have the same rule.
//
// A task has one commit in flight. If acks wait, it begins the next commit in any of these cases:
//   - It has run out of input.
//   - A fifth of commitInterval has passed since the last commit ended, or the whole interval if at least manyAcks acks wait.
//   - Half of its share of topology.max.spout.pending waits, and as much time has passed as the last commit took.

import (
	"math"
	"time"

	"github.com/gust-stream/gust/multilang/component"
)

const (
	// commitInterval is how long manyAcks or more gather. Fewer gather for a fifth of it.
	commitInterval = 100 * time.Millisecond
	manyAcks       = 1000
)

// commitPace has the times of a task's last commit.
type commitPace struct {
	// halfShare is half of the task's share of the tuples that a spout may have pending.
	halfShare    int
	began, ended time.Time
}

func paceOf(ctx *component.Context, tasks int32) commitPace {
	if pending, ok := ctx.Conf["topology.max.spout.pending"].(int64); ok && pending > 0 {
		return commitPace{halfShare: int(pending / 2 / int64(max(tasks, 1)))}
	}
	return commitPace{halfShare: math.MaxInt}
}

// isDue reports whether a commit is to begin for some acks. None may be in flight.
func (p commitPace) isDue(now time.Time, acks int) bool {
	gathering := commitInterval / 5
	if acks >= manyAcks {
		gathering = commitInterval
	}
	if acks >= p.halfShare {
		// Gathering for less time than a commit takes would split the spouts' tuples over two commits in a row.
		gathering = min(gathering, p.ended.Sub(p.began))
	}
	return now.Sub(p.ended) >= gathering
}
