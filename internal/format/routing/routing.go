// SPDX-License-Identifier: Apache-2.0

package routing

// This file has the description and its comparison.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// The kinds of input that have rules of their own. Any other kind is the name of a grouping.
const (
	ByFields = "fields"
	// Shuffle stands for all groupings that choose any task.
	Shuffle = "shuffle"
	All     = "all"
)

// Input is one subscription.
type Input struct {
	From   string   `json:"from"`
	Stream string   `json:"stream"`
	Kind   string   `json:"kind"`
	Fields []string `json:"fields,omitempty"`
	// At has the position of each of Fields in the stream.
	At []int `json:"at,omitempty"`
	// Declared has all fields of the stream, if it is grouped by some.
	Declared []string `json:"declared,omitempty"`
}

// Inputs are those of one bolt, sorted by source and stream. There are none if the routing is not known.
type Inputs []Input

// Text returns the stored form, which is "" for no inputs.
func (all Inputs) Text() string {
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // It has only strings and integers.
	return string(text)
}

// Parse reverses Text. A text that it does not understand gives no inputs.
func Parse(text string) (all Inputs) {
	if json.Unmarshal([]byte(text), &all) != nil {
		return nil
	}
	return all
}

// OnlyShuffled reports whether any task may get any tuple, apart from those that all tasks get.
func (all Inputs) OnlyShuffled() bool {
	shuffled := slices.ContainsFunc(all, func(in Input) bool { return in.Kind == Shuffle })
	return shuffled && !slices.ContainsFunc(all, func(in Input) bool { return in.Kind != Shuffle && in.Kind != All })
}

// ShuffledWarning returns the warning for a bolt with keyed state and several tasks whose inputs are only shuffled.
func ShuffledWarning(bolt string) string {
	return fmt.Sprintf("bolt %s has keyed state and several tasks, but a shuffle grouping, so each task sees only some tuples of a key; "+
		"use a fields grouping unless that is meant", bolt)
}

// Keyed reports whether an input is grouped by fields.
func (all Inputs) Keyed() bool {
	return slices.ContainsFunc(all, func(in Input) bool { return in.Kind == ByFields })
}

// GroupedBy returns the inputs with other fields in each fields grouping.
func (all Inputs) GroupedBy(fields []string) Inputs {
	next := slices.Clone(all)
	for i, in := range all {
		if in.Kind == ByFields && !slices.Equal(in.Fields, fields) {
			next[i] = Input{From: in.From, Stream: in.Stream, Kind: ByFields, Fields: fields}
		}
	}
	return next
}

func (in Input) String() string {
	if len(in.Fields) == 0 {
		return in.Kind
	}
	return fmt.Sprintf("%s (%.200s)", in.Kind, strings.Join(in.Fields, ", "))
}

func (in Input) sameSource(other Input) bool {
	return in.From == other.From && in.Stream == other.Stream
}

// continuedBy reports whether next sends each key to the same task. A field counts as renamed if its old name is gone from the stream,
// and its new name was not in it.
func (in Input) continuedBy(next Input) bool {
	if in.Kind != next.Kind || len(in.Fields) != len(next.Fields) {
		return false
	}
	for i, name := range in.Fields {
		samePlace := i < len(in.At) && i < len(next.At) && in.At[i] == next.At[i]
		renamed := samePlace && !slices.Contains(next.Declared, name) && !slices.Contains(in.Declared, next.Fields[i])
		if name != next.Fields[i] && !renamed {
			return false
		}
	}
	return true
}

// Change is an input whose tuples go to other tasks.
type Change struct {
	Old, Next Input
	// Movable says that all keyed inputs change alike, and that the fields of one side are among those of the other. A key that has the
	// values of the longer side then determines both its old task and its new one.
	Movable bool
}

func (c *Change) String() string {
	return fmt.Sprintf("the grouping of its input from %s changes from %v to %v", c.Next.From, c.Old, c.Next)
}

// Compare returns a change that takes keys away from the tasks that have their state, or nil.
func Compare(old, next Inputs) *Change {
	var changes []Change
	for _, in := range next {
		if was, changed := old.replacedBy(in, next); changed {
			changes = append(changes, Change{Old: was, Next: in})
		}
	}
	if changes == nil {
		return nil
	}
	first := changes[0]
	other := func(c Change) bool { return c.Old.Kind != ByFields || c.Next.Kind != ByFields }
	nested := Positions(first.Old.Fields, first.Next.Fields) != nil || Positions(first.Next.Fields, first.Old.Fields) != nil
	first.Movable = nested && !slices.ContainsFunc(changes, other) && old.keyedBy(first.Old.Fields) && next.keyedBy(first.Next.Fields)
	return &first
}

// replacedBy returns the input whose place in takes with another routing. An input from a new source takes the place of one that is gone.
func (all Inputs) replacedBy(in Input, next Inputs) (was Input, changed bool) {
	if i := slices.IndexFunc(all, in.sameSource); i >= 0 {
		return all[i], all[i].Kind != All && !all[i].continuedBy(in)
	}
	gone := slices.DeleteFunc(slices.Clone(all), func(old Input) bool { return old.Kind == All || slices.ContainsFunc(next, old.sameSource) })
	continued := func(old Input) bool { return old.continuedBy(in) }
	if len(gone) == 0 || in.Kind == All || slices.ContainsFunc(gone, continued) {
		return Input{}, false
	}
	// A stream that has the grouped fields of one that is gone is its successor, even if it is grouped like an input that stays.
	if i := slices.IndexFunc(gone, func(old Input) bool { return Positions(old.Fields, in.Declared) != nil }); i >= 0 {
		return gone[i], true
	}
	return gone[0], !slices.ContainsFunc(all, continued)
}

func (all Inputs) keyedBy(fields []string) bool {
	return !slices.ContainsFunc(all, func(in Input) bool { return in.Kind == ByFields && !slices.Equal(in.Fields, fields) })
}

// Positions returns the index in whole of each of some fields, or nil if it lacks one.
func Positions(some, whole []string) (at []int) {
	for _, name := range some {
		i := slices.Index(whole, name)
		if i < 0 {
			return nil
		}
		at = append(at, i)
	}
	return at
}
