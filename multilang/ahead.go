// SPDX-License-Identifier: Apache-2.0

package multilang

// This file answers emits before they come. storm.py waits for the tasks of each of its emits, which few components look at, and to be woken
// takes longer than all that it says in between. Lists that come early it keeps for the emits that follow. So it is sent some, where tasks can be
// chosen without a tuple's values. storm.js and others take such a list for a fault; a child is known by how it writes, and by storm.py beside it.
// pystorm keeps them too, and is known by its greeting.

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/tuple"
)

// TaskIDs says when children are told the tasks of their emits.
type TaskIDs uint8

const (
	// TaskIDsAuto tells storm.py and pystorm ahead of the emit, where its values do not decide; all others after it.
	TaskIDsAuto TaskIDs = iota
	// TaskIDsExact tells every child after the emit, as Storm does.
	TaskIDsExact
	// TaskIDsIgnored tells these of no tasks, ahead of the emit, since the components do not look at them.
	TaskIDsIgnored
)

// Chooser is a component.Runner that can choose the tasks of an emit before there is one.
type Chooser interface {
	// Choose gives the tasks for the next emit on a stream, which the caller may keep; false if its values decide.
	Choose(s *component.Stream) ([]int32, bool)
	// EmitTo is Emit to tasks that Choose gave.
	EmitTo(tasks []int32, s *component.Stream, anchor *tuple.Tuple, more []*tuple.Tuple, id any, values []any) error
}

// maxAhead bounds the ids that a child has ahead: they lie in its pipe, and what was chosen for an emit does not follow the load any more.
const maxAhead = 1024

// memory is after how many tuples half of what was learned from them is forgotten.
const memory = 256

// ahead is what a child was told of emits to come.
type ahead struct {
	choose func() ([]int32, bool) // for the next emit; nil: answers follow emits
	told   [][]int32              // oldest first
	used   int                    // emits since the last call of more

	pystorm       bool
	emits, tuples int // how many emits the child makes of how many tuples, of late
}

// newAhead has answers for a component with one stream, since they are told before it is known which stream they are for.
func newAhead(mode TaskIDs, streams []*component.Stream, runner component.Runner) (ahead, Chooser) {
	switch chooser, ok := runner.(Chooser); {
	case mode == TaskIDsIgnored:
		return ahead{choose: func() ([]int32, bool) { return nil, true }}, nil
	case mode == TaskIDsAuto && ok && len(streams) == 1:
		return ahead{choose: func() ([]int32, bool) { return chooser.Choose(streams[0]) }}, chooser
	}
	return ahead{}, nil
}

// next gives what the child was told of an emit for which it wants to know, false if it was told nothing.
func (a *ahead) next(patient bool) ([]int32, bool) {
	if patient {
		a.used++
	}
	if len(a.told) == 0 {
		return nil, false
	}
	tasks := a.told[0]
	a.told = a.told[1:]
	return tasks, true
}

// more chooses for what the child will emit of the tuples that it holds, by what it made of earlier ones, or for twice what it has emitted since
// the last call. Each choice is handed to answer. over counts the tuples that the child was done with since the last call.
func (a *ahead) more(held, over int, answer func([]int32)) {
	want := 2 * a.used
	a.emits += a.used
	a.tuples += over
	a.used = 0
	if a.tuples > 0 {
		want = max(want, held*a.emits/a.tuples)
	}
	if a.tuples > memory {
		a.emits /= 2
		a.tuples /= 2
	}
	for a.choose != nil && len(a.told) < want {
		tasks, ok := a.choose()
		if !ok {
			a.choose = nil
			return
		}
		if (len(a.told)+1)*max(len(tasks), 1) > maxAhead {
			return // a grouping does not mind a choice that is not used
		}
		a.told = append(a.told, tasks)
		answer(tasks)
	}
}

// hasStormPy says whether a child finds storm.py: beside its script, or where PYTHONPATH says. One that does not may write like it all the same,
// as Storm's description of the protocol does.
func hasStormPy(command, env []string, dir string) bool {
	var paths []string
	for _, word := range command {
		paths = append(paths, filepath.Dir(word))
	}
	for _, entry := range env {
		if path, ok := strings.CutPrefix(entry, "PYTHONPATH="); ok {
			paths = append(paths, filepath.SplitList(path)...)
		}
	}
	return slices.ContainsFunc(paths, func(path string) bool {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		_, err := os.Stat(filepath.Join(path, "storm.py"))
		return err == nil
	})
}

// patient says whether an emit was written by storm.py, which keeps lists for later: in Python's form of JSON, and in this order.
func patient(raw []byte) bool {
	rest, ok := bytes.CutPrefix(raw, []byte(`{"command": "emit", "`))
	return ok && (bytes.HasPrefix(rest, []byte(`anchors": [`)) || bytes.HasPrefix(rest, []byte(`stream": "`)))
}
