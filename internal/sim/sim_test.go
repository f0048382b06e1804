// SPDX-License-Identifier: Apache-2.0

// This file runs schedules and judges them.

package sim

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

// run plays one schedule of chaos, then heals the site and sees that it goes on.
func run(seed uint64, telling bool) *world {
	w := newWorld(seed, false, telling)
	for range seed % 2 * 200 { // half of them have copies before anything breaks
		w.calm()
	}
	for range 400 {
		w.chaos()
		if w.problem != "" {
			return w
		}
	}
	return w.heal()
}

// wake starts all that is down.
func (w *world) wake() {
	w.nimbus.down = false
	for _, n := range w.nodes {
		if !n.up && !n.gone {
			w.restart(n)
		}
	}
}

// heal sees that the bolt goes on once nothing breaks any more.
func (w *world) heal() *world {
	w.tell("healing")
	w.wake()
	before := w.client.commits
	for range 20_000 {
		w.calm()
		if w.problem != "" || w.client.commits > before+2 {
			return w
		}
	}
	w.fail("the bolt cannot commit any more")
	return w
}

// chaos is one step of a bad day.
func (w *world) chaos() {
	n := w.nodes[w.rng.IntN(len(w.nodes))]
	switch p := w.rng.IntN(100); {
	case p < 2 && n.up:
		w.crash(n, w.mayLose(n) && w.rng.IntN(4) == 0)
	case p < 5 && !n.up && !n.gone:
		w.restart(n)
	case p < 8:
		w.cut(n.id, w.rng.IntN(len(w.nodes)))
	case p < 9:
		w.nimbus.down = !w.nimbus.down
	case p < 13:
		w.nimbus.look(w)
	case p < 15:
		w.forget(n)
	case p < 20:
		w.read(n)
	case p < 35:
		w.client.step(w)
	case p < 50:
		w.pump(n)
	case p < 53:
		w.tidy(n)
	default:
		w.deliver()
	}
}

// calm is one step of a day on which nothing breaks.
func (w *world) calm() {
	n := w.nodes[w.rng.IntN(len(w.nodes))]
	switch p := w.rng.IntN(100); {
	case p < 2:
		w.nimbus.look(w)
	case p < 15:
		w.read(n)
	case p < 30:
		w.client.step(w)
	case p < 45:
		w.pump(n)
	default:
		w.deliver()
	}
}

// mayLose says whether a machine can be lost and leave enough of every shard: more is not what copies are for.
func (w *world) mayLose(n *node) bool {
	left := 0
	for _, o := range w.nodes {
		if !o.gone {
			left++
		}
	}
	c := w.nimbus.word
	if owner := w.node(c.Owner); c.Opened && owner != n && !owner.gone {
		return left > 2 // the owner has it all
	}
	for i := range shards {
		if len(slices.DeleteFunc(w.counted(i), func(p replica.Peer) bool { return p == peer(n.id) })) < max(c.Need, 1) {
			return false
		}
	}
	return left > 2
}

// runCoded plays a schedule with an erasure code. A round takes many messages, so calm spells let some get far before the next blow. At the end the
// owner is lost, with as many keepers as the code allows.
func runCoded(seed uint64, telling bool) *world {
	w := newWorld(seed, true, telling)
	for range 12 {
		for range w.rng.IntN(400) {
			w.calm()
		}
		for range 40 {
			w.chaos()
			w.audit()
		}
		if w.rng.IntN(10) == 0 {
			w.nimbus.want(w, w.rng.IntN(3) > 0)
		}
		if w.rng.IntN(2) == 0 {
			w.wake()
		}
		if w.problem != "" {
			return w
		}
	}
	for _, i := range append([]int{w.node(w.nimbus.word.Owner).id}, w.rng.Perm(len(w.nodes))...) {
		if w.mayLose(w.nodes[i]) {
			w.crash(w.nodes[i], true)
		}
	}
	return w.heal()
}

func TestCodedSchedules(t *testing.T) {
	t.Parallel()
	count, commits, decoded := *codedSchedules, 0, 0
	for seed := range uint64(count) {
		w := runCoded(seed+*first, false)
		if w.problem != "" {
			t.Fatalf("seed %d: %s\n%s", seed+*first, w.problem, strings.Join(runCoded(seed+*first, true).story, "\n"))
		}
		commits, decoded = commits+w.client.commits, decoded+w.decoded
	}
	t.Logf("%d schedules, %d commits, %d shards decoded", count, commits, decoded)
	if commits < count || decoded < count {
		t.Error("too calm to show anything")
	}
}

func TestSchedules(t *testing.T) {
	t.Parallel()
	count := *schedules
	commits, successions := 0, 0
	for seed := range uint64(count) {
		w := run(seed+*first, false)
		if w.problem != "" {
			w = run(seed+*first, true)
			tail := w.story[max(0, len(w.story)-120):]
			t.Fatalf("seed %d: %s\n%s", seed+*first, w.problem, strings.Join(tail, "\n"))
		}
		commits += w.client.commits
		successions += w.nimbus.successions
	}
	t.Logf("%d schedules, %d commits, %d successions", count, commits, successions)
	if commits < count || successions < count/4 {
		t.Errorf("%d commits and %d successions in %d schedules: too calm to show anything", commits, successions, count)
	}
}

var (
	schedules      = flag.Int("schedules", 10_000, "how many schedules to run")
	codedSchedules = flag.Int("coded", 600, "how many schedules with an erasure code to run; each takes ten times as long")
	first          = flag.Uint64("first", 1, "the first seed")
)
