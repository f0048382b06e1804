// SPDX-License-Identifier: Apache-2.0

// This file detects the tuples that are lost with a worker, or dropped while it is away.

package problems

import (
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// earlyFailureEcho is how long an early failure can show in a spout's rates.
const earlyFailureEcho = time.Minute

func hasFailedEarly(t *Topology) bool {
	r := t.Flow.Recovery
	return r != nil && r.FailedEarly > 0 && time.Duration(r.FailedEarlyAgoSecs)*time.Second < earlyFailureEcho
}

func (l check) droppedTuples(t *Topology) {
	r := t.Flow.Recovery
	if r == nil || r.Dropped == 0 || time.Duration(r.DroppedAgoSecs)*time.Second >= recent {
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemTuplesDropped, Severity: monitor.Warning,
		What:   "workers have dropped " + count(int(r.Dropped), "tuple") + " for a worker that was away",
		Why:    "the tasks of these tuples had no working worker for more than a minute, or a sender that cannot wait has sent more than its worker can keep",
		Advice: "find out from the other problems and the events why that worker was away; spouts replay the tracked tuples once it is back, and the others are lost",
	})
}

func (l check) delayedReplay(t *Topology) {
	if r := t.Flow.Recovery; r == nil || !r.DelaysReplay {
		return
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemReplayDelayed, Severity: monitor.Warning,
		What:   "the tuples that were lost with a worker are replayed later, and in small groups",
		Why:    "a worker has crashed again soon after the last replay, so one of the records may be the cause",
		Advice: "look in the events for why the workers have ended; the delay ends by itself once they keep running",
	})
}

// heldTooLong is how long after a loss the trees from before it may take without a notice.
const heldTooLong = 10 * time.Second

func (l check) heldTuples(t *Topology) {
	r := t.Flow.Recovery
	if r == nil || r.Held == 0 || time.Duration(r.HeldSecs)*time.Second < heldTooLong {
		return
	}
	holders := "a bolt"
	if len(r.Holders) > 0 {
		holders = strings.Join(r.Holders, " and ")
	}
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemTuplesHeld, Severity: monitor.Notice,
		What: fmt.Sprintf("%s from before the loss of a worker %d s ago cannot be replayed yet", count(int(r.Held), "tuple tree"), r.HeldSecs),
		Why:  "their tuples are still held by " + holders + ", which may be waiting for others that were lost, as a join does",
		Advice: "such trees wait for topology.message.timeout.secs; let the bolt fail the tuples that it has held for too long, " +
			"or shorten that timeout",
	})
}
