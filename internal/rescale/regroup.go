// SPDX-License-Identifier: Apache-2.0

// This file moves the entries of a bolt whose input is grouped by other fields.
//
// That needs keys that have the values of the old fields and of the new ones. The task on which a key is found confirms which they are.

package rescale

import (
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
	if tasks == 1 || wanted == 1 || dropped || slices.Contains(t.Unmoved, name) {
		return inputs.Text(), nil
	}
	return inputs.Text(), routing.Compare(routing.Parse(stored), inputs)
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
		return fmt.Errorf("%w; to leave the entries on their tasks, add -c %s=%s", err, config.GustStateRegrouped,
			termtext.ShellWord(boltWithout(c.def.Component, part)))
	}
	return nil
}

// keyLayout says which elements of a key are the values of the old and of the new grouping.
type keyLayout struct {
	fields    []string
	old, next []int
}

// withLayouts returns the formats in which a key is the list of the values of one of the two groupings.
func withLayouts(formats []keyFormat, regroup *routing.Change) (all []keyFormat) {
	for _, fields := range [][]string{regroup.Old.Fields, regroup.Next.Fields} {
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
