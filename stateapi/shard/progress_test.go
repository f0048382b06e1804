// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"testing"

	"github.com/gust-stream/gust/stateapi"
)

func TestSavingAndLoadingAdvanceWithEachImage(t *testing.T) {
	c := folders(t)
	r := start(t, c)
	_, err := r.Write(t.Context(), r.session(t, "count").Session, filling(20_000, 1))
	noError(t, err)
	noError(t, r.Snapshot(t.Context()))
	images := uint64(len(r.find(definition("count").Name).saved.Images))
	if steps := r.works.steps[stateapi.PhaseSaving]; images < 2 || steps < images {
		t.Errorf("saving %d images took %d steps", images, steps)
	}
	r.end(t)
	c.NewArena = true // as after a reboot
	r = start(t, c)
	defer r.end(t)
	if steps := r.works.steps[stateapi.PhaseLoading]; steps < images || len(r.Works()) > 0 {
		t.Errorf("loading %d images took %d steps, and left %v", images, steps, r.Works())
	}
}

func TestOnlyItsOwnKindOfWorkKeepsAStateWaiting(t *testing.T) {
	s := New(Config{}, nil)
	one := definition("one").Name
	own := s.BeginWork(one, stateapi.PhaseFetching)
	own.Advance(10)
	before := s.Progress(one)
	s.BeginWork(definition("saved").Name, stateapi.PhaseSaving).Advance(1)
	if now := s.Progress(one); now != before {
		t.Errorf("another phase changes %+v to %+v", before, now)
	}
	s.BeginWork(definition("ahead").Name, stateapi.PhaseFetching).Advance(1)
	if now := s.Progress(one); now.Steps == before.Steps || now.Done != 10 {
		t.Errorf("a fetch that is ahead in the queue changes %+v to %+v", before, now)
	}
	own.Doubt()
	if now := s.Progress(one); now.Steps != 0 {
		t.Errorf("work that keeps failing has %d steps", now.Steps)
	}
	if idle := s.Progress(definition("idle").Name); idle != (Progress{}) {
		t.Errorf("a state without work has %+v", idle)
	}
}
