// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the index of a stream and on the list of removed streams.

package stream

import (
	"context"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/federation/sitestore"
)

func TestTheIndexOfAStreamIsBounded(t *testing.T) {
	t.Parallel()
	rows := rowLog{retain: 10 * marksKept}
	for position := range 3 * rows.retain {
		rows.note(mark{position: position})
	}
	if len(rows.marks) > marksKept+1 {
		t.Errorf("the index has %d marks, want at most %d", len(rows.marks), marksKept+1)
	}
}

// forgetfulLedger accepts every write, and stores nothing.
type forgetfulLedger struct{ sitestore.Ledger }

func (forgetfulLedger) Write(context.Context, any) error { return nil }

func TestOnlyTheLastRemovedStreamsAreListed(t *testing.T) {
	t.Parallel()
	h := &Hub{ledger: forgetfulLedger{}, streams: map[string]*ownedStream{}}
	for i := range maxRemoved + 1 {
		h.streams["views"] = &ownedStream{terms: terms{ID: strconv.Itoa(i)}}
		if err := h.unregister(t.Context(), "views"); err != nil {
			t.Fatal(err)
		}
	}
	if len(h.removed) != maxRemoved || h.removed[0] != "1" {
		t.Errorf("%d streams are listed from %s on, want the last %d", len(h.removed), h.removed[0], maxRemoved)
	}
}
