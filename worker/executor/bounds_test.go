// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the notes and tuples that wait for a task.

package executor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/transfer"
)

func TestWaitingNotesAreBounded(t *testing.T) {
	t.Parallel()
	var waiting []spoutNote
	for range maxNotes + 1 {
		waiting = withNote(waiting, spoutNote{Kind: inquiry.Report})
	}
	if len(waiting) != maxNotes {
		t.Errorf("%d notes wait, want %d", len(waiting), maxNotes)
	}
}

// countingRemote counts the tuples that are sent to other workers.
type countingRemote struct {
	transfer.Remote

	sent int
}

func (r *countingRemote) Send(batch []tuple.Message) { r.sent += len(batch) }

func TestHeldStraysAreBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		remote := &countingRemote{}
		e := &Engine{config: Config{Remote: remote}}
		e.holdStrays(make([]tuple.Message, maxStrays))
		e.holdStrays(make([]tuple.Message, 1))
		<-time.After(strayWait)
		synctest.Wait()
		if remote.sent != maxStrays || e.strays.Load() != 0 {
			t.Errorf("%d tuples were sent and %d are held, want %d and none", remote.sent, e.strays.Load(), maxStrays)
		}
	})
}
