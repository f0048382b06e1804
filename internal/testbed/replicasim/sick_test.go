// SPDX-License-Identifier: Apache-2.0

// This file hangs and slows down machines, and cuts links in one direction. A disk that fails its writes behaves like a full one.

package replicasim

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// sickSeeds is the first seed of the schedules in which machines become sick.
const sickSeeds = 1 << 33

// ailment is a kind of fault that leaves a machine alive.
type ailment string

const (
	hung         ailment = "a hung disk"
	slow         ailment = "a slow disk"
	deaf         ailment = "a link that drops requests"
	mute         ailment = "a link that drops answers"
	misdiagnosed ailment = "no fault but Nimbus's suspicion"
)

func ailments() []ailment { return []ailment{hung, slow, deaf, mute, misdiagnosed} }

// sickness is the fault of a host. That of a link is between the host and primary. The zero value is no fault.
type sickness struct {
	ailment       ailment
	host, primary *node
	diagnosed     bool // Nimbus has set the host aside
}

// holdsBack reports whether the next messages of a link have to wait.
func (w *world) holdsBack(l link) bool {
	s := w.sick
	switch s.ailment {
	case hung:
		return l.to == s.host.id || l.from == s.host.id
	case slow:
		return l.to == s.host.id && !w.oneIn(10)
	case deaf:
		return l == link{s.primary.id, s.host.id}
	case mute:
		return l == link{s.host.id, s.primary.id}
	default:
		return false
	}
}

// mark shows the host to Nimbus's decision as the real Nimbus does once it has set the host aside.
func (s sickness) mark(c replica.Candidate, primary replica.Peer) replica.Candidate {
	if !s.diagnosed || c.Peer != s.host.name {
		return c
	}
	ofLink := s.ailment == deaf || s.ailment == mute
	if ofLink && primary != s.primary.name {
		return c
	}
	c.Full = true
	c.Suspect = c.Suspect || s.ailment == hung
	return c
}

// sickenOrCure begins, diagnoses or ends a fault.
func (w *world) sickenOrCure() {
	switch {
	case w.sick.ailment == "":
		all := ailments()
		w.sick = sickness{ailment: all[w.rng.IntN(len(all))], host: w.anyNode(), primary: w.node(w.nimbus.Config.Owner), diagnosed: w.oneIn(2)}
		w.tell("%d has %s", w.sick.host.id, w.sick.ailment)
	case !w.sick.diagnosed:
		w.sick.diagnosed = true
	case w.oneIn(2):
		w.tell("%d has recovered", w.sick.host.id)
		w.sick = sickness{}
	}
}

func TestSchedulesWithSickMachines(t *testing.T) {
	testbed.Long(t)
	successions := 0
	for i := range uint64(*schedules / 2) {
		seed := sickSeeds + *first + i
		w := run(seed, false)
		if w.problem != "" {
			t.Fatalf("%s\nseed %d: %s", strings.Join(run(seed, true).story, "\n"), seed, w.problem)
		}
		successions += w.seen["successions of replicas"] + w.seen["successions of pieces"]
	}
	if successions < *schedules/50 {
		t.Errorf("too calm to show anything: only %d successions", successions)
	}
}

// TestCommitsGoOnWhileAMachineStaysSick never ends the fault.
func TestCommitsGoOnWhileAMachineStaysSick(t *testing.T) {
	testbed.Long(t)
	played := 0
	for seed := range uint64(*schedules / 2) {
		w := outlast(seed, false)
		if w.problem != "" {
			t.Fatalf("%s\nseed %d: %s", strings.Join(outlast(seed, true).story, "\n"), seed, w.problem)
		}
		if w.sick.ailment != "" {
			played++
		}
	}
	if played < *schedules/10 {
		t.Errorf("only %d worlds had a machine to spare", played)
	}
}

// outlast makes one machine of a world at rest sick, if another can replace it, and checks that the state goes on without it.
func outlast(seed uint64, telling bool) *world {
	w := newWorld(seed, seed%2 == 0, telling, replica.SetRecord.Decide)
	w.writing = seed%3 == 0
	b := &w.nimbus
	if len(w.nodes) < b.view.Copies+2 {
		return w
	}
	w.heal()
	for range w.rng.IntN(200) {
		w.calm()
	}
	primary := w.node(b.Config.Owner)
	w.sick = sickness{ailment: ailments()[seed%5], host: w.node(b.Config.Copies[0][0]), primary: primary}
	if w.sick.ailment == hung && w.oneIn(2) {
		w.sick.host = primary
	}
	w.tell("%d has %s", w.sick.host.id, w.sick.ailment)
	for range 200 {
		w.calm()
	}
	w.sick.diagnosed = true
	if w.sick.host == primary {
		b.assign(w.nodes[1])
	}
	before := w.seen["answers"]
	for range 50_000 {
		w.calm()
		if w.problem != "" {
			return w
		}
		if w.seen["answers"] > before+5 && b.Config.Opened && !slices.Contains(b.Config.Peers(), w.sick.host.name) {
			return w
		}
	}
	w.fail("%d answers with %s on %d: %+v", w.seen["answers"]-before, w.sick.ailment, w.sick.host.id, b.Config)
	return w
}
