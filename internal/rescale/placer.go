// SPDX-License-Identifier: Apache-2.0

// This file checks that a key is where the fields grouping sends it, and finds its new task.

package rescale

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/worker/grouping"
)

// placer places the keys of one format. It is not safe for concurrent use.
type placer struct {
	format   keyFormat
	decode   func(key []byte) (any, error)
	from, to int32
	single   [1]any
}

func newPlacer(f keyFormat, encoder string, from, to int32) *placer {
	return &placer{format: f, decode: f.newDecoder(encoder), from: from, to: to}
}

// place returns the new task of a key that was found on an old one.
func (p *placer) place(task int, key []byte) (int, error) {
	if p.format.name == tridentFormat && task == 0 && string(key) == fieldstate.GlobalKey {
		return 0, nil
	}
	if p.format.maps == nil {
		return p.placeValue(task, key)
	}
	next, err := p.placeValue(task, key[1:])
	if err != nil {
		return 0, fmt.Errorf("in its field %.200s, %w", p.format.maps[key[0]-1].Path, err)
	}
	return next, nil
}

func (p *placer) placeValue(task int, key []byte) (int, error) {
	value, err := p.decode(key)
	if err != nil {
		return 0, fmt.Errorf("the key %s of task %d cannot be read as %s: %w", show(key), task, p.format.name, err)
	}
	values, several := value.([]any)
	if !several || !p.format.fields {
		p.single[0] = value
		values = p.single[:]
	}
	if layout := p.format.layout; layout != nil && len(values) != len(layout.fields) {
		return 0, fmt.Errorf("the key %s is not the list of the values of %s", show(value), strings.Join(layout.fields, ", "))
	}
	at := p.tasksOf(values)
	if p.format.integers != nil && narrowAll(values) {
		if at, err = p.format.integers.choose(at, p.tasksOf(values), int32(task)); err != nil {
			return 0, fmt.Errorf("the key %s cannot be placed: %w", show(value), err)
		}
	}
	if int(at.old) != task {
		return 0, fmt.Errorf("the key %s is on task %d of %d, but a fields grouping by that value sends it to task %d; "+
			"a state can be rescaled only if its keys are the values that the bolt's input is grouped by", show(value), task, p.from, at.old)
	}
	return int(at.next), nil
}

// keyTasks are the tasks to which a key is sent before and after the change.
type keyTasks struct{ old, next int32 }

func (p *placer) tasksOf(values []any) keyTasks {
	if layout := p.format.layout; layout != nil {
		return keyTasks{grouping.Index(pick(values, layout.old), p.from), grouping.Index(pick(values, layout.next), p.to)}
	}
	// The index among from*to tasks determines both indexes, so the key is hashed once. Neither number exceeds MaxTasks.
	index := grouping.Index(values, p.from*p.to)
	return keyTasks{index % p.from, index % p.to}
}

// sampleKeys is the number of keys of each task from which their format is inferred.
const sampleKeys = 1000

// sample has some keys of each old task.
type sample [][][]byte

// add keeps a key, and reports whether the task needs more. Different tasks may call it at once.
func (s sample) add(task int, key []byte) bool {
	s[task] = append(s[task], bytes.Clone(key))
	return len(s[task]) < sampleKeys
}

// fit returns the new task of each key, or -1 where that depends on the size of the integers, which a later key may show.
func (s sample) fit(p *placer) (tasks []int, err error) {
	for task, keys := range s {
		for _, key := range keys {
			next, err := p.place(task, key)
			if errors.Is(err, errIntegerBits) {
				next = -1
			} else if err != nil {
				return nil, err
			}
			tasks = append(tasks, next)
		}
	}
	return tasks, nil
}

// choose returns the format that explains where the sample's keys are. It fails if there is none, or if several do and would move some
// key to different tasks.
func (s sample) choose(candidates []*placer) (keyFormat, error) {
	var names []string
	var chosen keyFormat
	var refusal error
	outcomes := map[string]bool{}
	for _, p := range candidates {
		switch tasks, err := s.fit(p); {
		case err == nil:
			if names, outcomes[fmt.Sprint(tasks)] = append(names, p.format.name), true; len(names) == 1 {
				chosen = p.format
			}
		case refusal == nil:
			refusal = err
		}
	}
	switch {
	case len(names) == 0:
		return chosen, refusal
	case len(outcomes) > 1:
		return chosen, fmt.Errorf("its keys do not show how they stand for the grouped value; name their format with --keys, as one of %s",
			strings.Join(names, ", "))
	}
	return chosen, nil
}
