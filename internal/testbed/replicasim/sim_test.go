// SPDX-License-Identifier: Apache-2.0

// This file runs schedules and checks their results.

package replicasim

import (
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

var (
	schedules = flag.Int("schedules", 1000, "how many schedules to run: half have an erasure code, two thirds planned moves, half lose the cluster state")
	first     = flag.Uint64("first", 1, "the first seed")
)

func TestSchedules(t *testing.T) {
	testbed.Long(t)
	seen := map[string]int{}
	for i := range uint64(*schedules) {
		w := run(*first+i, false)
		if w.problem != "" {
			t.Fatalf("%s\nseed %d: %s", strings.Join(run(*first+i, true).story, "\n"), *first+i, w.problem)
		}
		for what, n := range w.seen {
			seen[what] += n
		}
	}
	least := map[string]int{
		"answers": 5000, "audits": 20_000, "recoveries": 1000, "recoveries from pieces": 100, "handovers": 200, "damaged keepers": 200, "states given back": 200,
		"wiped cluster states": 200, "restored cluster states": 200, "answers from memory": 100, "restarts while serving from memory": 5,
		"moves to a former replica host": 100, "commits without a full host": 10, "full disks to the end": 20,
	}
	for _, who := range []string{"source", "target", "keeper"} {
		for _, stage := range []string{"copying", "following", "yielding", "complete"} {
			least[who+" killed while "+stage] = 10
		}
	}
	for _, what := range slices.Sorted(maps.Keys(least)) {
		t.Logf("%9d %s", seen[what], what)
		if seen[what] < least[what]*(*schedules/1000) {
			t.Errorf("too calm to show anything: a thousand schedules should have %d", least[what])
		}
	}
}

// writingSeeds is the first seed of the schedules in which most changes are Writes, and are sent before the primary has synced them.
const writingSeeds = 1 << 32

func TestSchedulesWithEarlyWrites(t *testing.T) {
	testbed.Long(t)
	lost := 0
	for i := range uint64(*schedules / 3) {
		seed := writingSeeds + *first + i
		w := run(seed, false)
		if w.problem != "" {
			t.Fatalf("%s\nseed %d: %s", strings.Join(run(seed, true).story, "\n"), seed, w.problem)
		}
		lost += w.seen["changes lost after they were sent"]
	}
	if lost < *schedules/10 {
		t.Errorf("too calm to show anything: only %d changes were lost after they were sent", lost)
	}
}

// run plays one schedule. Fault-free periods let rounds and migrations progress before the next faults. Half of the
// schedules end by losing as many machines as the replicas tolerate, the primary first.
func run(seed uint64, telling bool) *world { return play(seed, telling, replica.SetRecord.Decide) }

func play(seed uint64, telling bool, decide decision) *world {
	coded, moves := seed%2 == 0, seed%3 != 0
	w := newWorld(seed, coded, telling, decide)
	w.replacing = seed%4 >= 2
	w.filling = seed%5 < 2
	w.writing = seed >= writingSeeds
	sickly := seed >= sickSeeds
	if sickly {
		w.writing = seed%7 < 3
	}
	b := &w.nimbus
	for range 10 {
		if sickly {
			w.sickenOrCure()
		}
		if moves && b.view.Heir == "" {
			b.view.Heir = w.anyNodeBut(b.Config.Owner).name
		}
		if w.filling {
			w.fillOrFree()
		}
		for range w.rng.IntN(320) {
			if w.calm(); b.Config.Heir.Stage == replica.Yielding && w.oneIn(60) { // this stage is short and the most delicate
				w.crash([]*node{w.node(b.Config.Owner), w.node(b.Config.Heir.Peer), w.anyNode()}[w.rng.IntN(3)], false)
			}
		}
		if primary := w.node(b.Config.Owner); primary.synced != nil && w.oneIn(2) {
			w.crash(primary, false)
		}
		for range 40 {
			w.chaos()
		}
		if w.oneIn(10) {
			b.want(w, coded && !w.oneIn(3))
		}
		if !w.oneIn(4) {
			w.wake()
		}
	}
	if w.oneIn(2) {
		w.lose(w.node(b.Config.Owner))
		for _, i := range w.rng.Perm(len(w.nodes)) {
			w.lose(w.nodes[i])
		}
	}
	w.heal()
	return w
}

// anyNodeBut returns a random machine with another name. A migration to the primary's own machine would do nothing.
func (w *world) anyNodeBut(name replica.Peer) *node {
	for {
		if n := w.anyNode(); n.name != name {
			return n
		}
	}
}

// calm is one step in which nothing breaks.
func (w *world) calm() {
	w.now++
	c := &w.nimbus.Config
	n := w.node(c.Owner) // it has most to do
	if w.oneIn(3) {
		n = w.anyNode()
	} else if c.Heir.Active() && w.oneIn(3) {
		n = w.node(c.Heir.Peer)
	}
	switch p := w.rng.IntN(100); {
	case p < 5:
		w.nimbus.schedule(w)
		w.nimbus.look(w)
	case p < 10:
		w.audit()
	case p < 22:
		w.read(n)
	case p < 37:
		w.client.step(w)
	case p < 57:
		w.pump(n)
	default:
		w.deliver()
	}
}

// chaos is one step that may inject a fault.
func (w *world) chaos() {
	n, b := w.anyNode(), &w.nimbus
	switch p := w.rng.IntN(400); {
	case p < 1:
		w.lose(n)
	case p < 7:
		w.crash(n, false)
	case p < 19:
		if !n.up && !n.gone {
			w.restart(n)
		}
	case p < 31:
		w.cut(n, w.anyNode())
	case p < 33: // the next leader does not know of the migration
		b.down, b.view.Heir = !b.down, ""
	case p < 37:
		b.wrong = n
	case p < 42:
		b.assign(n)
	case p < 45:
		if n.up && !w.holder().gone && !w.sourcesAlone() {
			w.damage(n)
		}
	case p < 55:
		w.forget(n)
	case p < 65:
		w.tidy(n)
	case p < 66 && b.replaced == nil:
		b.backup = b.SetRecord
	case p < 68 && w.replacing:
		w.replace(p == 66)
	case p >= 390:
		b.suspect = w.node(b.Config.Owner)
	default:
		w.calm()
	}
}

// lose removes a machine permanently, unless that would lose more of a shard than the replicas are meant to tolerate.
func (w *world) lose(n *node) {
	b := &w.nimbus
	if b.reports[n.id] != nil { // it may be what makes this machine the primary
		b.down = false
		b.look(w)
	}
	if n.gone || w.damaged() || b.replaced != nil {
		return
	}
	if holder := w.holder(); holder == n || holder.gone || w.sourcesAlone() {
		for i := range shards {
			if len(slices.DeleteFunc(w.counted(i), func(p replica.Peer) bool { return p == n.name })) < max(b.Config.Need, 1) {
				return
			}
		}
	}
	w.crash(n, true)
	// The check above also counts surplus replicas, which Nimbus would give up if it noticed neither of two losses.
	if slices.ContainsFunc(w.nodes, func(other *node) bool { return other != n && other.gone }) {
		for _, other := range w.nodes {
			other.noticedAt = 0
		}
	}
}

// wake starts all that is down.
func (w *world) wake() {
	w.nimbus.down = false
	w.nimbus.wrong = nil
	w.nimbus.suspect = nil
	for _, n := range w.nodes {
		if !n.up && !n.gone {
			w.restart(n)
		}
	}
}

// heal checks that the bolt makes progress and the state converges once the faults stop.
func (w *world) heal() {
	w.tell("healing")
	w.sick = sickness{}
	w.wake()
	w.makeRoomIfNeeded()
	before := w.seen["answers"]
	for range 2000 {
		for range 10 {
			w.calm()
		}
		if w.problem != "" || w.seen["answers"] > before+2 && w.atRest() {
			return
		}
	}
	w.fail("no rest, after %d answers: %+v", w.seen["answers"]-before, w.nimbus.Config)
}

// atRest reports whether the state is where its task is, with the replicas and the code that it should have.
func (w *world) atRest() bool {
	v, c := &w.nimbus.view, &w.nimbus.Config
	want := replica.Redundancy{Copies: v.Copies, Data: v.Data}.On(len(v.Live) - 1)
	awaitsSuccessor := c.Eligible != nil && len(v.Live) > v.Copies
	if w.keepsFullHost() || awaitsSuccessor {
		return false
	}
	for i := range shards {
		if len(w.counted(i)) != want.Copies || len(c.Learners[i]) > 0 {
			return false
		}
	}
	return w.nimbus.replaced == nil && c.Opened && c.Owner == v.Home && v.Heir == "" && c.Data == want.Data && c.Need == want.Data
}
