// SPDX-License-Identifier: Apache-2.0

// This file tests what the register tells a new leader.

package replication

import (
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestTheRegisterTellsOfStatesUntilTheirHoldersAnswer(t *testing.T) {
	t.Parallel()
	def := stateapi.Definition{Topology: "words", Component: "count", Tasks: 1}
	before := newRecordSet()
	before.survey.term = 7
	before.records[def.Name] = &knownRecord{Def: def, Config: replica.Config{Epoch: 1, Owner: "a"}}
	if states := before.register().statesAfter(8); states != nil {
		t.Errorf("after another leader's term, the register has %v", states)
	}
	for _, found := range []uint64{0, 6, 7} {
		s := newRecordSet()
		s.survey = survey{term: 9, answered: map[string]bool{"b": true}, traces: traces{registered: before.register().statesAfter(found)}}
		s.forgetSettled()
		if !s.survey.mayBeElsewhere(def) || len(s.register().States) != 1 {
			t.Errorf("the state is forgotten after the term %d", found)
		}
		if s.survey.mayBeElsewhere(stateapi.Definition{Topology: "other", Component: "count", Tasks: 1}) {
			t.Error("a new topology waits")
		}
		s.survey.answered["a"] = true
		s.forgetSettled()
		if s.survey.mayBeElsewhere(def) || len(s.register().States) != 0 {
			t.Error("the state is awaited after its holder has answered")
		}
	}
}

func TestADamagedRegisterCountsAsEmpty(t *testing.T) {
	t.Parallel()
	rc := New(Config{Register: filepath.Join(t.TempDir(), "register")})
	rc.Log = zap.NewNop()
	const whole = `{"term":1,"states":[{"tasks":2,"peers":["a"]}]}`
	for text, want := range map[string]int{whole: 1, whole[:30]: 0, "\x00\x00": 0, `{"states":[{"tasks":"2"}]}`: 0} {
		if err := os.WriteFile(rc.cfg.Register, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := rc.readRegister().States; len(got) != want {
			t.Errorf("%q gives %v", text, got)
		}
	}
}
