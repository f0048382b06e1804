// SPDX-License-Identifier: Apache-2.0

package crossing

// This file lets an edge go on when an upgrade adds it again after its removal.
//
// A site that leaves the job never receives the build that removes it, and so keeps its state. The inboxes that read it keep theirs too. If
// the site returns, its edges therefore continue as after a long partition. In two cases only the inbox has a history, which would otherwise
// mean that the sender has lost state:
//
//   - The sending site has stayed in the job, and has deleted the outbox. A new outbox numbers its entries from a beginning that grows with
//     its site's checkpoints, so a position before that beginning can only be from an earlier outbox.
//   - The state of the removed site has been deleted or has expired. The inbox says that it is returning, until it has been welcomed once.
//
// In both, an outbox that has not deleted any entry sends its beginning, and the inbox starts again from there and raises a warning. An
// outbox that has a history never goes on with an inbox that has none, because nobody knows which of its entries have arrived.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

const (
	// beginningShift leaves room for more entries than one checkpoint can have.
	beginningShift = 20
	// warnFor is how long an inbox reports that it could not continue exactly.
	warnFor = 10 * time.Minute
)

// beginning returns the first position of an outbox that has no state.
func beginning(task graph.Task) position { return position{entries: task.Checkpoint << beginningShift} }

// mayRestart reports whether an inbox whose position is not part of the history may start from the beginning. The caller holds mu.
func (o *Outbox) mayRestart(next position, returning bool) bool {
	first := o.marks[0]
	return first.bytes == 0 && (returning || next.entries < first.entries)
}

// arrive takes in how the task has come into this build. found says whether it has a position.
func (in *Inbox) arrive(found bool) error {
	_, marked, err := in.context.State().Get(nil, []byte{returningKey})
	if err != nil {
		return fmt.Errorf("read the position of the inbox: %w", err)
	}
	task := in.context.Task()
	in.marked = marked
	in.returning = marked || task.Returning
	switch {
	case !task.Inexact:
	case found:
		in.warn("continues, but its removal had interrupted a checkpoint, whose records may be missing or repeated")
	default:
		in.warn(startsAgain)
	}
	return nil
}

const startsAgain = "starts again without its earlier position. Records that were under way at its removal are lost, " +
	"and those that its sources read again are repeated"

func (in *Inbox) warn(what string) {
	in.warning = fmt.Sprintf("the edge from site %s was added again and %s", in.edge.From, what)
	in.warnedAt = in.context.Now()
	in.context.Log().Warn(in.warning)
}

// currentWarning returns the warning while it lasts. It waits for the first records, because an update takes a stage that reports an error
// and has done no work for a broken one.
func (in *Inbox) currentWarning() string {
	if in.warning == "" || in.received == 0 || in.context.Now().Sub(in.warnedAt) > warnFor {
		return ""
	}
	return in.warning
}

// restart moves to the beginning that the outbox has sent, if it has sent one. It reports whether the inbox is still returning, and must
// therefore not state any progress yet.
func (in *Inbox) restart() (returning bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.beginning == nil {
		return in.returning
	}
	start := *in.beginning
	in.beginning = nil
	if in.returning {
		in.finished = nil
	}
	if in.finished.IsAll() {
		in.refusal = fmt.Sprintf("site %s has begun the edge again, but site %s has already read its end", in.edge.From, in.edge.To)
		return false
	}
	if in.read.bytes > 0 {
		in.warn(startsAgain)
	}
	in.read = start
	in.sealed = start
	in.committed = start
	if in.conn != nil {
		in.greet()
	}
	return in.returning
}
