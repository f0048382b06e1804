// SPDX-License-Identifier: Apache-2.0

// This file searches for a placement of one topology's unplaced executors, as Storm's strategies do. Each executor takes the first slot
// that fits on the best supervisor. If no slot fits, the search backtracks, and the previous executor tries its next slot. Each placement
// of an executor that the search tries counts as one search state.

package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/topology"
)

// clockEvery is the number of placements that a search tries between two checks of its time limit.
const clockEvery = 256

// approach holds the options in which a search may differ from Storm's search. The zero value gives Storm's search.
type approach struct {
	// greedy makes the search give up at the first executor that does not fit, instead of backtracking.
	greedy bool
	// repacking marks the last try for a topology, with its largest executors first. Ackers are then placed like other executors, not along
	// with each new worker, and the round-robin strategy starts at its first supervisor for each executor.
	repacking bool
	// maxFetch limits the bytes of lost state that one supervisor must fetch, although a single executor's state may exceed it. maxWorkers
	// limits the topology's workers. For both, 0 sets no limit.
	maxFetch   int64
	maxWorkers int
}

// step records what a search has tried for one executor, so that it can backtrack to that executor and go on with the next slot.
type step struct {
	// tried counts the slots that the executor has already tried, which it skips after a backtrack. ackers counts the ackers that were put
	// into the executor's new worker with it, which a backtrack removes too.
	tried, ackers int
}

// search is one attempt to place a topology. It uses only vacant slots, so that no running worker has to restart.
type search struct {
	*ledger
	approach
	job *job
	// sequence lists the unplaced executors in the order in which they are placed, and at is the current position in sequence. The
	// executors from position firstAcker on are ackers. Each new worker takes some ackers ahead of their turn, and bound counts the ackers
	// that were placed in that way.
	sequence              []int
	steps                 []step
	at, firstAcker, bound int
	// offers counts the slots that the search has come across for the current executor in this try. After a backtrack, the search uses the
	// count to skip the slots that the executor has already tried.
	offers int

	// own lists the supervisors, hosts and racks, and the cluster, that have or had executors of the topology during this search. A ranking
	// begins with them, and their counts of executors are reset when the search ends.
	own []*group
	// favored lists the supervisors on the hosts that the topology's conf favors, which are tried before all others. shunned lists those
	// that are tried last: the supervisors on unfavored hosts, then the slow ones, and then the blacklisted ones.
	favored, shunned []*group
	// rankedFor is the component for whose needs the supervisors are ranked: generic resources that it does not need count against a
	// supervisor. nil ranks for no particular component. stale is true if the supervisors must be ranked again before the next executor.
	rankedFor *component
	stale     bool
	// ring holds the supervisors among which the round-robin strategy takes turns, and turn is the index of the next supervisor.
	ring []*group
	turn int

	states, backtracks int
	began              time.Duration
	scratch            []slotRef
}

// runSearch tries to place the executors in sequence, in that order, and reports whether all have a slot. After a failure, the executors
// that it has placed so far stay on their slots until the caller calls undo.
func (l *ledger) runSearch(j *job, sequence []int, how approach) (s *search, ok bool) {
	l.searches++
	s = &search{ledger: l, approach: how, job: j, sequence: sequence, steps: make([]step, len(sequence)), stale: true, began: l.now()}
	s.firstAcker = slices.IndexFunc(sequence, func(k int) bool { return j.items[k].name == topology.AckerID })
	if s.firstAcker < 0 || how.repacking {
		s.firstAcker = len(sequence)
	}
	for _, slot := range j.used {
		s.count(slot, l.slots[slot].count)
	}
	s.listSupervisors()
	if j.strategy == roundRobinStrategy {
		s.greedy = true
		s.fillRing()
	}
	ok = s.run()
	for _, g := range s.own {
		g.executors, g.known = 0, false
	}
	for _, n := range slices.Concat(s.favored, s.shunned) {
		n.listed = false
	}
	return s, ok
}

func (l *ledger) now() time.Duration {
	if l.cfg.Clock == nil {
		return 0
	}
	return l.cfg.Clock()
}

// listSupervisors lists the supervisors that the search tries first (s.favored) and last (s.shunned), from the hosts that the topology's
// conf names as favored and unfavored. A slow or blacklisted supervisor comes last, even if its host is favored.
func (s *search) listSupervisors() {
	for _, n := range s.lastResort {
		n.listed = true
	}
	named := func(key string) (list []*group) {
		for _, name := range s.job.demand.Conf.Strings(key) {
			if s.hosts[name] == nil {
				continue
			}
			onHost := slices.Clone(s.hosts[name].children)
			inHashMapOrder(onHost, len(s.supervisors), func(n *group) string { return n.name })
			for _, n := range onHost {
				if !n.listed {
					n.listed, list = true, append(list, n)
				}
			}
		}
		return list
	}
	s.favored = named(config.TopologySchedulerFavoredNodes)
	s.shunned = append(named(config.TopologySchedulerUnfavoredNodes), s.lastResort...)
}

// fillRing chooses the supervisors for the round-robin strategy: the best supervisors that run no other topology, up to
// topology.isolate.machines.
func (s *search) fillRing() {
	s.rank(nil)
	s.eachSupervisor(func(n *group) bool {
		if s.exclusive(s.job, n) {
			s.ring = append(s.ring, n)
		}
		return len(s.ring) >= s.job.machines
	})
}

// exclusive reports whether supervisor n runs no topology other than j.
func (l *ledger) exclusive(j *job, n *group) bool {
	return !slices.ContainsFunc(l.slots[n.node.first:n.node.end], func(s slot) bool { return s.owner != -1 && s.owner != j.index })
}

// rank discards the order in which the search tries the supervisors, so that it is computed again, when next needed, from their current
// free resources and the needs of component c.
func (s *search) rank(c *component) {
	s.rankings++
	s.rankedFor, s.stale = c, false
	if s.job.strategy == oldDefaultStrategy {
		s.rankedFor = nil
	}
	if len(s.favored) > 0 && len(s.root.children) > 1 { // Rank the racks now, before placements on favored hosts change their order.
		s.beginRanking(s.root)
		s.completeRanking(s.root)
	}
}

// eachSupervisor calls visit for all supervisors, the best first, until visit returns true. It reports whether visit did so.
func (s *search) eachSupervisor(visit func(*group) bool) bool {
	return slices.ContainsFunc(s.favored, visit) || s.walk(s.root, visit) || slices.ContainsFunc(s.shunned, visit)
}

// run places the executors one after another, with backtracking, and reports whether it has placed all of them within the limits on tried
// placements and time.
func (s *search) run() bool {
	limit := s.job.maxStates
	if s.cfg.MaxStates > 0 {
		limit = min(limit, s.cfg.MaxStates)
	}
	// Storm refuses a topology that has more executors than a search may try placements. gust raises the limit on placements instead.
	if len(s.sequence) >= limit {
		limit += len(s.sequence)
	}
	for s.at < len(s.sequence) {
		switch {
		case s.states > limit, s.states%clockEvery == clockEvery-1 && s.job.timeout > 0 && s.now()-s.began > s.job.timeout:
			return false
		case s.isBound(s.at):
			s.at = s.firstAcker + s.bound
		case s.placeCurrent():
			s.at++
		case s.greedy || s.at == 0:
			return false
		default:
			s.backtrack()
		}
	}
	return true
}

// isBound reports whether the executor at a position in the order of placement is an acker that was already put into a new worker ahead of
// its turn, so that the search skips it.
func (s *search) isBound(position int) bool {
	return position >= s.firstAcker && position < s.firstAcker+s.bound
}

// placeCurrent puts the current executor on the next untried slot on which it fits, and reports whether it found a slot.
func (s *search) placeCurrent() bool {
	it := &s.job.items[s.sequence[s.at]]
	// Storm ranks the supervisors again when the component is the same as the previous executor's, although it means to do so when the
	// component differs. Storm's placements depend on this mistake, so gust repeats it.
	startOver := s.at == 0 || it.component == s.job.items[s.sequence[s.at-1]].component
	s.offers = 0
	if s.job.strategy == roundRobinStrategy {
		if startOver || s.repacking || s.turn == len(s.ring) {
			s.turn = 0
		}
		i := slices.IndexFunc(s.ring[s.turn:], s.offer)
		s.turn += i + 1
		return i >= 0
	}
	if s.stale || startOver && s.job.strategy != oldDefaultStrategy {
		s.rank(it.component)
	}
	return s.fitsAnywhere(it) && s.eachSupervisor(s.offer)
}

// fitsAnywhere reports whether any supervisor has a slot that accepts the executor. The check avoids ranking all supervisors for an
// executor that fits nowhere.
func (s *search) fitsAnywhere(it *item) bool {
	for range s.supervisors {
		for _, slot := range s.slotsFor(it, s.supervisors[s.lastFit]) {
			if s.accepts(it, slot) {
				return true
			}
		}
		s.lastFit = (s.lastFit + 1) % len(s.supervisors)
	}
	return false
}

// slotsFor returns the slots of supervisor n that the search may try for an executor: those that were vacant when the search began, with
// the slots of evicted workers last. It returns nil if the executor cannot run on the supervisor. The result is valid until the next call.
func (s *search) slotsFor(it *item, n *group) []slotRef {
	s.scratch = s.scratch[:0]
	unfit := (n.node.noJava || s.job.noRelease[n.node.id]) && it.engine == "" && s.job.flow == nil
	if n.vacant == 0 && n.executors == 0 || !s.mayHold(n, it) || unfit {
		return nil
	}
	for _, evicted := range [...]bool{false, true} {
		for slot := n.node.first; slot < n.node.end; slot++ {
			w := &s.workers[slot]
			if w.evicted != evicted {
				continue
			}
			if s.assignable(slot) || w.openedIn == s.searches {
				s.scratch = append(s.scratch, slot)
			}
		}
	}
	return s.scratch
}

// accepts reports whether an executor fits on a slot, and also stays within the search's limits on the topology's workers and on the lost
// state that one supervisor must fetch.
func (s *search) accepts(it *item, slot slotRef) bool {
	fetching := s.workers[slot].node.fetching
	if s.maxFetch > 0 && it.state.Lost > 0 && fetching > 0 && fetching+int64(it.state.Lost) > s.maxFetch {
		return false
	}
	if s.maxWorkers > 0 && s.slots[slot].count == 0 && len(s.job.used) >= s.maxWorkers {
		return false
	}
	return s.fits(s.job, it, slot)
}

// offer puts the current executor on the first slot of supervisor n that accepts it, and reports whether it found a slot. It skips the
// slots that the executor tried before a backtrack.
func (s *search) offer(n *group) bool {
	s.visits++
	k, st := s.sequence[s.at], &s.steps[s.at]
	for _, slot := range s.slotsFor(&s.job.items[k], n) {
		if s.offers++; s.offers <= st.tried {
			continue
		}
		st.tried++
		if !s.accepts(&s.job.items[k], slot) {
			continue
		}
		s.states++
		s.assign(s.job, k, slot)
		s.count(slot, 1)
		if s.slots[slot].count == 1 && s.at < s.firstAcker {
			st.ackers = s.bindAckers(slot)
		}
		return true
	}
	return false
}

// bindAckers puts up to topology.ras.acker.executors.per.worker unplaced ackers into a new worker, as far as they fit, and returns how many
// it placed.
func (s *search) bindAckers(slot slotRef) (n int) {
	for ; n < s.job.ackersPerWorker && s.firstAcker+s.bound < len(s.sequence); n++ {
		k := s.sequence[s.firstAcker+s.bound]
		if !s.fits(s.job, &s.job.items[k], slot) {
			break
		}
		s.assign(s.job, k, slot)
		s.count(slot, 1)
		s.bound++
	}
	return n
}

// backtrack steps back to the previous executor, and unassigns that executor and the ackers that were placed along with it.
func (s *search) backtrack() {
	s.steps[s.at] = step{}
	s.at--
	if s.isBound(s.at) {
		s.at = s.firstAcker - 1
	}
	k, st := s.sequence[s.at], &s.steps[s.at]
	s.count(s.job.place[k], int32(-1-st.ackers))
	for ; st.ackers > 0; st.ackers-- {
		s.bound--
		s.unassign(s.job, s.sequence[s.firstAcker+s.bound])
	}
	s.unassign(s.job, k)
	s.backtracks++
	s.stale = true
}

// count adds change to the number of the topology's executors on the slot's supervisor, and on its host, its rack and the cluster.
func (s *search) count(slot slotRef, change int32) {
	for g := s.workers[slot].node; g != nil; g = g.parent {
		g.executors += change
		if !g.known {
			g.known, s.own = true, append(s.own, g)
		}
	}
}

// undo takes the executors that the search has placed off their slots.
func (s *search) undo() {
	for _, k := range s.sequence {
		if s.job.place[k] != none {
			s.unassign(s.job, k)
		}
	}
}

// success returns the topology's status after a successful search, in Storm's words.
func (s *search) success() string {
	return fmt.Sprintf("%sFully Scheduled by %s (%s)", running, s.job.strategy, effort(s.states, s.now()-s.began, s.backtracks))
}

// failure returns the part of the topology's status that describes a failed search, in Storm's words.
func (s *search) failure() string {
	return s.job.cannotSchedule(effort(s.states, s.now()-s.began, s.backtracks), s.at, len(s.sequence))
}

func (j *job) cannotSchedule(effort string, placed, waiting int) string {
	status := fmt.Sprintf("Cannot schedule by %s (%s, %d of %d executors scheduled)", j.strategy, effort, placed, waiting)
	if len(j.noRelease) > 0 {
		status += "; some supervisors lack " + OwnRelease
	}
	return status
}

func effort(states int, took time.Duration, backtracks int) string {
	return fmt.Sprintf("%d%s%d ms, backtracked %d times", states, errcode.SearchTook, took.Milliseconds(), backtracks)
}
