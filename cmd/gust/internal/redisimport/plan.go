// SPDX-License-Identifier: Apache-2.0

// This file maps Storm's task ids to the indexes by which gust names states. It does no I/O.

package redisimport

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

// TaskIDs is a range of Storm's task ids, with both ends included. The zero value is empty.
type TaskIDs struct {
	First int `json:"first"`
	Last  int `json:"last"`
}

// ParseTaskIDs reads FIRST-LAST, a single id, or "none".
func ParseTaskIDs(text string) (TaskIDs, error) {
	if text == "none" {
		return TaskIDs{}, nil
	}
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, errFirst := strconv.ParseUint(from, 10, 15)
	last, errLast := strconv.ParseUint(to, 10, 15)
	if errFirst != nil || errLast != nil || first < 1 || last < first {
		return TaskIDs{}, fmt.Errorf("%q is neither a range of task ids, such as 3-6, nor none", text)
	}
	return TaskIDs{int(first), int(last)}, nil
}

// source is one state to copy.
type source struct {
	namespace
	stored
	def      stateapi.Definition
	progress relay.Progress
}

const choiceHint = "Redis may have states of earlier submits or of other topologies, so name the task ids that Storm's UI showed, " +
	"as in --tasks count=3-6, or leave a component out with --tasks NAME=none"

// plan returns the states to copy, sorted by component. chosen has the task ids of some components; the others get all that Redis has.
func plan(states map[namespace]stored, chosen map[string]TaskIDs) (sources []source, _ error) {
	ids := map[string]TaskIDs{}
	for n := range states {
		ids[n.component] = TaskIDs{min(cmp.Or(ids[n.component].First, n.task), n.task), max(ids[n.component].Last, n.task)}
	}
	for component := range chosen {
		if _, found := ids[component]; !found {
			return nil, fmt.Errorf("there is no state of a component %q in Redis", component)
		}
	}
	maps.Copy(ids, chosen)
	maps.DeleteFunc(ids, func(_ string, r TaskIDs) bool { return r == TaskIDs{} })
	switch spout, found := ids[topology.CheckpointID]; {
	case !found || len(ids) == 1:
		return nil, errors.New("this Redis database has no checkpoint of a Storm topology; check the address and the number of the database")
	case spout.First != spout.Last:
		return nil, fmt.Errorf("there are states of several tasks of %s; %s", topology.CheckpointID, choiceHint)
	}
	for _, component := range slices.Sorted(maps.Keys(ids)) {
		r := ids[component]
		var parts []string
		for n := range states {
			if n.component == component && n.task >= r.First && n.task <= r.Last {
				parts = append(parts, n.part)
			}
		}
		slices.Sort(parts)
		for _, part := range slices.Compact(append([]string{""}, parts...)) {
			for task := r.First; task <= r.Last; task++ {
				s, err := newSource(states, namespace{component, task, part}, r)
				if err != nil {
					return nil, err
				}
				sources = append(sources, s)
			}
		}
	}
	return sources, checkCheckpoints(sources)
}

func newSource(states map[namespace]stored, n namespace, r TaskIDs) (s source, err error) {
	state, found := states[n]
	if !found {
		return s, fmt.Errorf("%s seems to have the task ids %d to %d, but there is no state %s; %s", n.component, r.First, r.Last, n, choiceHint)
	}
	s = source{namespace: n, stored: state}
	s.def.Component = strings.TrimSuffix(n.component+"/"+n.part, "/")
	s.def.Task, s.def.Tasks = int32(n.task-r.First), int32(r.Last-r.First+1)
	txid := func(text string) *int64 {
		id, wrong := strconv.ParseInt(text, 10, 64)
		if text == "" {
			return nil
		} else if wrong != nil {
			err = fmt.Errorf("%s%s has the transaction id %.40q, which is not a number", n, txidSuffix, text)
		}
		return &id
	}
	s.progress.Committed = txid(state.committed)
	// With equal ids, any prepared entries have either been committed, or belong to a prepare that was never acked.
	if state.prepared != state.committed {
		s.progress.Prepared = txid(state.prepared)
	}
	return s, err
}

// checkCheckpoints returns an error unless every bolt's state has committed or prepared the newest committed checkpoint.
func checkCheckpoints(sources []source) error {
	var newest *source
	for i := range sources {
		if s := &sources[i]; s.progress.Committed != nil && (newest == nil || *s.progress.Committed > *newest.progress.Committed) {
			newest = s
		}
	}
	for _, s := range sources {
		if newest != nil && s.component != topology.CheckpointID && s.committed != newest.committed && s.prepared != newest.committed {
			return fmt.Errorf("%s is at checkpoint %s, but %s is at %s; %s", newest.namespace, newest.committed, s.namespace, cmp.Or(s.committed, "none"), choiceHint)
		}
	}
	return nil
}
