// SPDX-License-Identifier: Apache-2.0

// This file keeps executors of different engines on different slots, because a worker process runs only one
// engine.

package scheduler

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/errcode"
)

// Engine names a worker implementation. The empty string means Java.
type Engine string

// split groups executors by engine, sorted by engine name.
func split(executors []Executor, engines map[Executor]Engine) ([]Engine, [][]Executor) {
	by := map[Engine][]Executor{}
	for _, e := range executors {
		by[engines[e]] = append(by[engines[e]], e)
	}
	names := slices.Sorted(maps.Keys(by))
	groups := make([][]Executor, len(names))
	for i, name := range names {
		groups[i] = by[name]
	}
	return names, groups
}

// shares divides a topology's workers among its engines in proportion to their executors, which groups lists by engine. Each engine gets at
// least one worker, even if the sum then exceeds workers, and at most one worker per executor. If the topology asks for no workers, all
// shares are 0.
func shares(workers int, groups [][]Executor) []int {
	out := make([]int, len(groups))
	if workers <= 0 {
		return out
	}
	for i := range out {
		out[i] = 1
	}
	for left := workers - len(groups); left > 0; left-- {
		// The next worker goes to the engine with the most executors per worker.
		best := -1
		for i := range groups {
			if out[i] < len(groups[i]) && (best < 0 || len(groups[i])*out[best] > len(groups[best])*out[i]) {
				best = i
			}
		}
		if best < 0 {
			break
		}
		out[best]++
	}
	return out
}

// slotsOfEngine counts the slots that an engine has in a topology's present assignment.
func slotsOfEngine(t *Topology, engine Engine) int {
	slots := map[Slot]bool{}
	for _, c := range t.Current {
		if t.Engines[c.Executor] == engine {
			slots[c.Slot] = true
		}
	}
	return len(slots)
}

// takeable returns how many free slots plan i may take. It reserves one slot for each later engine of the same topology that has no slot
// yet, but never denies plan i its first slot.
func (p *pass) takeable(i int32) int {
	plan := &p.plans[i]
	others := 0
	for k := i + 1; k < plan.last; k++ {
		if o := &p.plans[k]; len(o.used) == 0 && o.unplaced > 0 {
			others++
		}
	}
	if len(plan.used) == 0 {
		others = min(others, max(p.free-1, 0))
	}
	return max(p.free-others, 0)
}

// releaseAll frees all slots of a plan, so that all its executors become unplaced.
func (p *pass) releaseAll(plan *topologyPlan) {
	drop := make(map[slotRef]bool, len(plan.used))
	for _, s := range plan.used {
		drop[s] = true
	}
	p.release(plan, drop)
}

// needs returns the part of a status that explains why a topology takes more workers than it asked for: each engine needs its own worker.
// It returns "" if the requested workers suffice.
func (a *inputTopology) needs() string {
	if a.workers <= 0 || len(a.engines) <= a.workers {
		return ""
	}
	names := make([]string, len(a.engines))
	for i, e := range a.engines {
		if names[i] = string(e); e == "" {
			names[i] = "java"
		}
	}
	return fmt.Sprintf("one worker for each of the engines %s, where %d was asked for", strings.Join(names, " and "), a.workers)
}

// unfitNodes returns the indices of the nodes that cannot run a plan's Java workers, because they lack Java or the topology's release of
// Storm. It returns nil for a plan of another engine.
func (p *pass) unfitNodes(plan *topologyPlan) []int32 {
	if !plan.java {
		return nil
	}
	unfit := slices.Clip(p.noJava)
	for id := range plan.noRelease {
		if i, present := p.index[id]; present && !p.nodes[i].noJava {
			unfit = append(unfit, i)
		}
	}
	return unfit
}

// hideUnfit temporarily bars the supervisors that cannot run a plan's engine, so that their slots do not count as free. Calling restore
// makes the slots available again.
func (p *pass) hideUnfit(plan *topologyPlan) (restore func()) {
	var hidden []*node
	for _, i := range p.unfitNodes(plan) {
		if n := &p.nodes[i]; !n.barred {
			n.barred = true
			p.recount(n)
			hidden = append(hidden, n)
		}
	}
	return func() {
		for _, n := range hidden {
			n.barred = false
			p.recount(n)
		}
	}
}

// whyUnfit returns a status text and an error code if all free slots are on supervisors that cannot run the topology's Java executors. The
// text says what these supervisors lack. Otherwise both results are "".
func (p *pass) whyUnfit(a *inputTopology) (string, errcode.Code) {
	plan := &p.plans[a.first]
	free := 0
	for _, i := range p.unfitNodes(plan) {
		free += int(p.nodes[i].free)
	}
	switch {
	case free == 0 || free < p.free:
		return "", ""
	case len(plan.noRelease) > 0:
		return "no free slot on a supervisor that has Java and " + OwnRelease, errcode.NoReleaseSlot
	}
	return "no free slot on a supervisor that has Java and a Storm home", errcode.NoJavaSlot
}

// OwnRelease is the phrase that appears in a topology's status if the supervisors in Topology.LackingRelease may be why it lacks slots.
const OwnRelease = "the topology's release of Storm"
