// SPDX-License-Identifier: Apache-2.0

// This file tests the gate for deletion, and the comparison of the shards of a recovery.

package replica_test

import (
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

func TestWhenTheGateOpens(t *testing.T) {
	t.Parallel()
	unchanged := func(*replica.SetRecord) {}
	migrating := func(stage replica.Stage) func(*replica.SetRecord) {
		return func(w *replica.SetRecord) {
			w.Config.StalePrimaries = []replica.Peer{"x"}
			w.Config.Heir = replica.MigrationTarget{Peer: "x", Stage: stage}
		}
	}
	for name, test := range map[string]struct {
		shard     int
		record    func(*replica.SetRecord)
		confirmed replica.Age
		opens     bool
	}{
		"a replica of the confirmed age": {0, unchanged, change(5), true},
		"a newer replica":                {0, unchanged, change(4), false},
		"an unconfirmed replica":         {0, unchanged, replica.Age{}, false},
		"a listed replica":               {0, func(w *replica.SetRecord) { w.Config.Stale = [][]replica.Peer{{"x"}} }, change(9), false},
		"a replica of a waiting state":   {0, func(w *replica.SetRecord) { w.Missing = []replica.Peer{"a"} }, change(9), false},
		"an older former primary":        {replica.WholeState, unchanged, change(9), true},
		"an unconfirmed former primary":  {replica.WholeState, unchanged, replica.Age{}, false},
		"a former primary in a recovery": {replica.WholeState, func(w *replica.SetRecord) { w.Config.Opened = false }, change(9), false},
		"a listed former primary":        {replica.WholeState, migrating(replica.Failed), change(9), false},
		"the earlier data of a target":   {replica.WholeState, migrating(replica.Copying), change(9), true},
		"the mirror of a target":         {replica.WholeState, migrating(replica.Following), change(9), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := replicated(t).record
			test.record(&w)
			if got := w.MayDelete(replica.Held{Holder: "x", Shard: test.shard, Age: change(5)}, test.confirmed); got != test.opens {
				t.Errorf("the gate opens: %t, want %t", got, test.opens)
			}
		})
	}
}

func TestWhenAPrimaryConfirms(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change   func(*replica.Config, *replica.Primary)
		confirms bool
	}{
		"it has the state":         {func(*replica.Config, *replica.Primary) {}, true},
		"it is recovering":         {func(c *replica.Config, _ *replica.Primary) { c.Opened = false }, false},
		"it has an older record":   {func(c *replica.Config, _ *replica.Primary) { c.Epoch-- }, false},
		"its disk may be outdated": {func(_ *replica.Config, o *replica.Primary) { o.Doubt(change(5).Change) }, false},
		"it is fenced":             {func(c *replica.Config, o *replica.Primary) { o.Answered("b", 0, c.Epoch, 0, replica.Refused) }, false},
		"its stale data is unused": {func(c *replica.Config, _ *replica.Primary) { c.Rewound = c.Epoch }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := replicated(t).record
			asked := w.Config.Stamp()
			o := replica.NewPrimary([]replica.Position{{Last: change(5).Change}}, change(5).Change, replica.Change{})
			o.Configure(0, w.Config.Epoch, []replica.Peer{"b"}, nil, nil)
			test.change(&w.Config, o)
			if got := w.Confirm(o, asked).Compare(change(5)) >= 0; got != test.confirms {
				t.Errorf("it confirms its newest change: %t, want %t", got, test.confirms)
			}
		})
	}
}

// after returns the offer of a shard's replica that has received some Writes, which touch the shards in the given sets.
func after(shard int, writes ...uint64) replica.Offer {
	o := replica.Offer{From: "b", Complete: true}
	for i, touched := range writes {
		if write := (replica.Change{Number: change(uint64(i + 1)).Change, Kind: replica.Write, Shards: touched}); write.Touches(shard) {
			before := o.Position
			effect := o.Advance(write)
			if shard == 0 {
				o.Finals = o.Finals.After(before, effect)
			}
		}
	}
	return o
}

func TestARecoveryRefusesShardsOfDifferentAges(t *testing.T) {
	t.Parallel()
	const (
		first = 0b01 // a Write that touches only shard 0
		both  = 0b11
	)
	chosenIn060 := replica.Config{Sources: [][]replica.Peer{{"b"}}, Stale: [][]replica.Peer{{"b"}}}
	for name, test := range map[string]struct {
		config replica.Config
		offers [2]replica.Offer
		usable [2]bool
	}{
		"an idle shard":             {replica.Config{}, [2]replica.Offer{after(0, both, first, first), after(1, both)}, [2]bool{true, true}},
		"a change in progress":      {replica.Config{}, [2]replica.Offer{after(0, both, both), after(1, both)}, [2]bool{true, true}},
		"shard 0 is one behind":     {replica.Config{}, [2]replica.Offer{after(0, both), after(1, both, both)}, [2]bool{true, true}},
		"shard 1 lacks a final one": {replica.Config{}, [2]replica.Offer{after(0, both, both, first, first), after(1, both)}, [2]bool{true, false}},
		"shard 0 lacks a final one": {replica.Config{}, [2]replica.Offer{after(0, both), after(1, both, both, both)}, [2]bool{false, true}},
		"an operator's choice":      {replica.Config{Rewound: 8}, [2]replica.Offer{after(0, both), after(1, both, both, both)}, [2]bool{true, true}},
		"a choice under 0.6.0":      {chosenIn060, [2]replica.Offer{after(0, both), after(1, both, both, both)}, [2]bool{true, true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			offers := [][]replica.Offer{{test.offers[0]}, {test.offers[1]}}
			outdated := test.config.Outdated(offers)
			if got := [2]bool{outdated[0] == nil, outdated[1] == nil}; got != test.usable {
				t.Errorf("the usable shards are %v, want %v", got, test.usable)
			}
		})
	}
}
