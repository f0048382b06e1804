// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file changes which fields are kept, and compares the counts and the gaps with the topic.

package kafka

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	drop         = "gust.state.on.change=drop"
	leaveBehind  = "gust.update.removed=count"
	changedField = "words.field=changed"
)

// fill writes records in a phase of their own, and waits until they are committed.
func (w *words) fill(phase string) {
	w.t.Helper()
	w.step(phase, func() { testbed.Must(w.t, w.Fill(w.ctx, 100)) })
}

func (w *words) expectSaid(said string, phrases ...string) {
	w.t.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(said, phrase) {
			w.t.Errorf("the output lacks %q:\n%s", phrase, said)
		}
	}
}

// expectLost checks that the counts lack the words of exactly one phase.
func (w *words) expectLost(phase string) {
	w.t.Helper()
	wrong := w.compare()
	if len(wrong) != 1 || wrong[phase].Lost != 300 {
		w.t.Fatalf("the errors are %+v, want only the loss of the phase %s", wrong, phase)
	}
}

func (w *words) expectNoGap() {
	w.t.Helper()
	if listed := w.gust("state", "ls"); strings.Contains(listed, "gap") {
		w.t.Errorf("there is a gap:\n%s", listed)
	}
}

func TestASubmitWithoutTheFieldsLeavesAGapThatTheAdviceFills(t *testing.T) {
	w := startWords(t)
	w.submit(earliest)
	w.fill("kept")
	w.expectSaid(w.submit(earliest, "words.unkept=yes", leaveBehind), "is left behind", "It then has a gap")
	w.fill("unkept")
	w.gust("rollback", w.Name)
	w.fill("again")
	w.expectLost("unkept")
	w.awaitOutput("state-gap", "topology", w.Name, "--json")
	w.expectSaid(w.gust("state", "ls"), "gap: tasks [0 1] of count/fields in words may lack input from", "ran without it")

	w.kill()
	w.gust("state", "rm", w.Name, "--all-machines")
	w.submit(earliest)
	w.fill("rebuilt")
	w.expectExact()
	w.expectNoGap()
}

func TestEmptiedFieldsAreReadAgainOrLeaveAGap(t *testing.T) {
	w := startWords(t)
	w.submit(earliest)
	w.fill("first")
	w.expectSaid(w.submit(earliest, drop, changedField), "drop empties the kept fields", `["count" "split"] get all records again`)
	w.fill("first")
	w.expectExact()
	w.expectNoGap()

	said := w.submit(drop)
	w.expectSaid(said, "drop empties the kept fields", "gust state ls then shows a gap")
	if strings.Contains(said, "get all records again") {
		t.Errorf("a spout without EARLIEST is said to begin again:\n%s", said)
	}
	w.fill("second")
	if wrong := w.compare(); len(wrong) != 1 || wrong["first"].Lost != 600 {
		t.Errorf("the errors are %+v, want only the loss of the first phase", wrong)
	}
	w.awaitOutput("its task deleted content that the new version could not restore", "state", "ls")
}

func TestANewFieldIsOnlyAWarningAndAnEvent(t *testing.T) {
	w := startWords(t)
	w.submit(earliest, "gust.state.fields=auto")
	w.fill("first")
	const warning = `the bolt "count" has the new fields ["total"]`
	w.expectSaid(w.submit(earliest, "gust.state.fields=auto", "words.field=added"), warning)
	w.awaitOutput(warning, "events")
	w.fill("second")
	w.expectExact()
	w.expectNoGap()
}

func TestAStatefulBoltRestartsWhenItsStateIsRemoved(t *testing.T) {
	w := startWords(t)
	w.submit("words.stateful=yes", "topology.message.timeout.secs=10")
	w.fill("first")
	w.gust("state", "rm", w.Name, "--component", "count", "--force", "--all-machines")
	w.fill("second")
	w.awaitOutput("an operator removed it", "state", "ls")
	w.expectSaid(w.submit("words.stateful=yes", leaveBehind, "topology.state.provider=org.apache.storm.state.InMemoryKeyValueStateProvider"), "is not gust's")
}
