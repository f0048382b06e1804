// SPDX-License-Identifier: Apache-2.0

// This file tracks the work whose duration grows with the size of a state. A client waits for as long as such work advances, so that no
// fixed timeout limits that size.

package shard

import (
	"cmp"
	"slices"
	"sync"

	"github.com/gust-stream/gust/stateapi"
)

// Progress describes the work for which a state's clients may have to wait.
type Progress struct {
	// Name is the zero value for work that concerns all states.
	Name  stateapi.Name
	Phase stateapi.Phase
	// Done and Total are in bytes. Total is an estimate, and is 0 if it is unknown.
	Done, Total int64
	// Steps changes whenever any work of this phase advances on this machine, because states queue for the same disks and connections.
	// It is 0 for work that is not expected to succeed.
	Steps uint64
}

// works holds the work in progress of one store. Its mu is taken after all other locks.
type works struct {
	mu    sync.Mutex
	all   []*Work
	steps map[stateapi.Phase]uint64
}

// Work is one piece of work in progress. It is safe for concurrent use.
type Work struct {
	of *works

	// Guarded by the mu of the works.
	progress Progress
	doubtful bool
}

// BeginWork registers work on a state, or on all states if name is the zero value. The caller must call End.
func (s *Store) BeginWork(name stateapi.Name, phase stateapi.Phase) *Work {
	w := &Work{of: &s.works, progress: Progress{Name: name, Phase: phase}}
	s.works.mu.Lock()
	defer s.works.mu.Unlock()
	s.works.all = append(s.works.all, w)
	return w
}

// Expect raises the estimate of the work's size.
func (w *Work) Expect(bytes int64) {
	w.of.mu.Lock()
	defer w.of.mu.Unlock()
	w.progress.Total += bytes
}

// Advance records that more of the work is done.
func (w *Work) Advance(bytes int) {
	w.of.mu.Lock()
	defer w.of.mu.Unlock()
	w.progress.Done += int64(bytes)
	if !w.doubtful {
		w.of.step(w.progress.Phase)
	}
}

// Doubt marks a repetition of work that keeps failing. Clients do not extend their wait for it.
func (w *Work) Doubt() {
	w.of.mu.Lock()
	defer w.of.mu.Unlock()
	w.doubtful = true
}

// End removes the work. It may be called more than once.
func (w *Work) End() {
	w.of.mu.Lock()
	defer w.of.mu.Unlock()
	w.of.all = slices.DeleteFunc(w.of.all, func(other *Work) bool { return other == w })
}

// step counts a step of a phase. The caller holds mu.
func (ws *works) step(phase stateapi.Phase) {
	if ws.steps == nil {
		ws.steps = map[stateapi.Phase]uint64{}
	}
	ws.steps[phase]++
}

// advance is Work.Advance for code that also runs when nobody waits for it. It credits the work that is registered for a state and a
// phase, or else the work for all states, if there is any.
func (ws *works) advance(name stateapi.Name, phase stateapi.Phase, bytes int) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.step(phase)
	for _, w := range ws.all {
		if w.progress.Phase == phase && w.concerns(name) {
			w.progress.Done += int64(bytes)
			return
		}
	}
}

func (w *Work) concerns(name stateapi.Name) bool {
	return w.progress.Name == name || w.progress.Name == stateapi.Name{}
}

// Works returns the work in progress, with one entry for each state and phase, in the order in which it began.
func (s *Store) Works() (all []Progress) {
	s.works.mu.Lock()
	defer s.works.mu.Unlock()
	for _, w := range s.works.all {
		p := w.progress
		if !w.doubtful {
			p.Steps = s.works.steps[p.Phase]
		}
		at := slices.IndexFunc(all, func(other Progress) bool { return other.Name == p.Name && other.Phase == p.Phase })
		if at < 0 {
			all = append(all, p)
			continue
		}
		all[at].Done += p.Done
		all[at].Total += p.Total
	}
	return all
}

// Progress returns the oldest work for which a state's clients may have to wait. Its Phase is empty if there is none.
func (s *Store) Progress(name stateapi.Name) (found Progress) {
	for _, p := range s.Works() {
		if cmp.Or(p.Name, name) == name {
			return p
		}
	}
	return found
}
