// SPDX-License-Identifier: Apache-2.0

// This file fails lost trees a few at a time, so that a record that crashes its worker takes few others with it at its next replay.

package inquiry

import "time"

const (
	groupPause = 500 * time.Millisecond
	maxGroups  = 40
)

type groups struct {
	count int
	lost  []int64
	size  int
	next  time.Duration
}

// newGroups returns groups that take at most half of the message timeout.
func newGroups(timeout time.Duration) groups {
	return groups{count: max(min(int(timeout/2/groupPause), maxGroups), 1)}
}

func (g *groups) add(root int64) {
	g.lost = append(g.lost, root)
	g.size = max(g.size, (len(g.lost)+g.count-1)/g.count)
}

func (g *groups) clear() {
	g.lost = nil
	g.size = 0
}

// failDue fails the next group if it is due, and reports whether it has failed a tree.
func (g *groups) failDue(now time.Duration, spout Spout) bool {
	if now < g.next {
		return false
	}
	failed := 0
	for ; failed < g.size && len(g.lost) > 0; g.lost = g.lost[1:] {
		if spout.IsPending(g.lost[0]) {
			spout.Fail(g.lost[0])
			failed++
		}
	}
	g.next = now + groupPause
	return failed > 0
}

func (g *groups) due() time.Duration {
	if len(g.lost) == 0 {
		return Never
	}
	return g.next
}
