// SPDX-License-Identifier: Apache-2.0

// This file moves the entries of a bolt whose input is grouped by other fields.
//
// That needs keys that have the values of the old fields and of the new ones. The task on which a key is found confirms which they are.

package rescale

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/format/termtext"
)

// routingOf returns the routing of a state in the target, and the change that takes its keys to other tasks, or nil. The state has the
// routing stored and a number of tasks, and its record names bolt.
func (t *Target) routingOf(state, bolt, stored string, tasks int32) (next string, regroup *routing.Change) {
	name, part, wanted := t.of(state, bolt)
	name = boltWithout(name, part)
	inputs := t.Routings[name]
	unused := t.Unused != nil && t.Unused(state)
	if inputs == nil || unused {
		return stored, nil
	}
	// A state that is dropped for its number of tasks has no keys to move.
	dropped := wanted == 0 && t.Counts[name] != tasks
	restoresTasks := t.Restores && tasks == 1 // The keys are those of the earlier grouping, which the update to one task has checked.
	if restoresTasks || dropped || slices.Contains(t.Unmoved, name) {
		return inputs.Text(), nil
	}
	return inputs.Text(), regroupOf(routing.Parse(stored), inputs, tasks, cmp.Or(wanted, tasks))
}

// regroupOf returns the change of a grouping that matters when a state goes from one number of tasks to another, or nil. A single task
// has all keys under any grouping, so only the fields that its keys stand for matter.
func regroupOf(old, next routing.Inputs, from, to int32) *routing.Change {
	change := routing.Compare(old, next)
	if change == nil || to == 1 {
		return nil
	}
	if from == 1 && change.Old.Kind != routing.ByFields {
		return nil
	}
	return change
}

// applyFields gives a change the routing that Options.Fields asks for, and returns the change of its grouping, or nil.
func (r *run) applyFields(c *change) (regroup *routing.Change, _ error) {
	stored := routing.Parse(c.routing)
	switch {
	case c.From == 1 && !stored.Keyed():
		c.routing = "" // The entries are divided for a fields grouping, which the record learns from the next topology.
	case r.Fields == nil:
	case stored == nil:
		return nil, c.refuse(errors.New("its present grouping is not recorded; let it run once with that grouping"))
	case !stored.Keyed():
		return nil, c.refuse(errors.New("its input was not grouped by fields"))
	default:
		next := stored.GroupedBy(r.Fields)
		c.routing = next.Text()
		regroup = regroupOf(stored, next, c.From, c.To)
	}
	return regroup, nil
}

func boltWithout(state, part string) string {
	if part == "" {
		return state
	}
	return strings.TrimSuffix(state, "/"+part)
}

// planRegroup is planDivision for a changed grouping.
func (r *run) planRegroup(ctx context.Context, c *change, regroup *routing.Change, part string) (err error) {
	c.regroup = regroup
	c.Regrouped = regroup.String()
	switch {
	case !regroup.Movable:
		err = c.refuse(errors.New("its keys do not show to which tasks that sends them"))
	case c.def.Encoder == fieldstate.TridentEncoder:
		err = c.refuse(errors.New("the keys of Trident change with the grouping"))
	case strings.HasPrefix(part, "window"):
		err = c.refuse(errors.New("its windows are stored by task and not by key"))
	default:
		err = r.planDivision(ctx, c, part)
	}
	if err != nil {
		return fmt.Errorf("%w; to leave the entries on their tasks, submit with -c %s=%s", err, config.GustStateRegrouped,
			termtext.ShellWord(boltWithout(c.def.Component, part)))
	}
	return nil
}

// keyLayout says which elements of a key are the values of the old and of the new grouping.
type keyLayout struct {
	fields    []string
	old, next []int
}

// withLayouts returns the formats in which a key is the list of the values of one of the two groupings. The keys of a single
// task cannot show the order of their values, so they are trusted to have that of the old grouping.
func withLayouts(formats []keyFormat, regroup *routing.Change, tasks int32) (all []keyFormat) {
	orders := [][]string{regroup.Old.Fields, regroup.Next.Fields}
	if tasks == 1 && len(regroup.Old.Fields) == len(regroup.Next.Fields) {
		orders = orders[:1]
	}
	for _, fields := range orders {
		layout := &keyLayout{fields, routing.Positions(regroup.Old.Fields, fields), routing.Positions(regroup.Next.Fields, fields)}
		for _, f := range formats {
			if !f.fields || layout.old == nil || layout.next == nil {
				continue
			}
			if f.integers != nil {
				f.integers = &integerBits{}
			}
			f.layout = layout
			all = append(all, f)
		}
	}
	return all
}

func pick(values []any, at []int) []any {
	picked := make([]any, len(at))
	for i, index := range at {
		picked[i] = values[index]
	}
	return picked
}
