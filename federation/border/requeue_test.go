// SPDX-License-Identifier: Apache-2.0

// This file tests a channel with a tuple that always fails.

package border

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/tuple"
)

func TestATupleThatAlwaysFailsKeepsNoOthersInTheBuffer(t *testing.T) {
	t.Parallel()
	const all = 1000
	const stuck = 7
	dir := t.TempDir()
	eu := runEU(t, dir, words())
	us := New(Config{Site: "us", Span: words()}, zap.NewNop())
	eu.far.Store(us)
	eu.emit(t, 3, 0, all)
	var now time.Duration
	var completed []int
	often.Until(t, "the release of the other tuples", func() bool {
		waiting := eu.Flow("us").Waiting
		us.mu.Lock()
		defer us.mu.Unlock()
		now += time.Minute
		var roots []int64
		us.trees.deliver(now, func(r ref) stage {
			var c wireTuple
			_, _ = c.fromBatch(r.batch.body[r.delivery().at:])
			if number := int(binary.BigEndian.Uint32(c.values[1000:])); number != stuck {
				completed = append(completed, number)
				return done
			}
			roots = append(roots, r.root())
			return pending
		})
		for _, root := range roots {
			us.trees.handleAnswer(answer{root: root, stream: tuple.FailStream}, now)
		}
		for _, in := range us.receivers {
			us.trees.expire(in, now, false)
		}
		return len(completed) >= all-1 && waiting < requeueBehind+2*batchBytes
	})
	if len(completed) != all-1 {
		t.Errorf("%d tuples were completed, want %d", len(completed), all-1)
	}

	eu.end()
	eu = runEU(t, dir, words())
	us = New(Config{Site: "us", Span: words()}, zap.NewNop())
	eu.far.Store(us)
	var again []int
	often.Until(t, "the failing tuple to come again after a restart", func() bool {
		again = append(again, arrived(t, us, 1)...)
		return slices.Contains(again, stuck)
	})
	if len(again) > all/2 {
		t.Errorf("%d tuples came again", len(again))
	}
}
