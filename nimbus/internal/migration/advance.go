// SPDX-License-Identifier: Apache-2.0

// Noticing whether the states of a migration still advance, so that their size meets no time limit.

package migration

import (
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
)

// advanceWatch holds what was last seen of a migration, and when that last changed.
type advanceWatch struct {
	copied   int64
	learners int
	at       time.Time
}

func (w *advanceWatch) note(m *model.Migration, now time.Time) {
	next := advanceWatch{copied: m.Copied.Load(), at: w.at}
	if p := m.Progress.Load(); p != nil {
		next.learners = p.Learners
	}
	if next != *w {
		next.at = now
	}
	*w = next
}
