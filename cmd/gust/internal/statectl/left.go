// SPDX-License-Identifier: Apache-2.0

// This file says what a removal on one machine has left on the others.

package statectl

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/stateapi"
)

// Left is the part of a component's states that one supervisor still has.
type Left struct {
	Owner     string  `json:"owner"`
	Component string  `json:"component"`
	Host      string  `json:"host"`
	Tasks     []int32 `json:"tasks"`
}

// LeftAfter returns the reported states that match a filter and were not removed. The reports may be older than the removal.
func LeftAfter(reports []stateview.Line, filter Filter, removed []stateapi.Name) []Left {
	left := []Left{}
	for i := range reports {
		l := &reports[i]
		tasks := slices.DeleteFunc(slices.Clone(l.Here), func(task int32) bool {
			return !filter.Matches(l.Name(task)) || slices.Contains(removed, l.Name(task))
		})
		if len(tasks) > 0 {
			left = append(left, Left{Owner: l.Owner, Component: l.Component, Host: l.Host, Tasks: tasks})
		}
	}
	return left
}

// DescribeLeft returns the lines that follow a removal on one machine. err says why the others' states are unknown.
func DescribeLeft(left []Left, err error) []string {
	const (
		scope  = "this covers only this machine"
		remedy = "To remove them too, repeat the command with --all-machines."
	)
	switch {
	case err != nil:
		return []string{termtext.Linef("warning: %s, and states may be left on others, which could not be listed: %v", scope, err), remedy}
	case len(left) == 0:
		return []string{fmt.Sprintf("note: %s; no other supervisor has reported such states", scope)}
	}
	lines := []string{fmt.Sprintf("warning: %s, and these states are left:", scope)}
	for _, l := range left {
		lines = append(lines, termtext.Linef("  %s of %s on %s", termtext.Plural(len(l.Tasks), "task"), l.Component, l.Host))
	}
	return append(lines, "A new submit continues with them. "+remedy)
}
