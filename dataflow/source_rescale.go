// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file divides the state of a source among another number of tasks.
//
// Each split's entry goes to the task that its number now selects. All new tasks begin with the times that every old one had finished,
// because the operators behind the source rely on exactly those, and any split may now be in any task.

import (
	"strings"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

type sourceRescaler struct {
	to     int
	saved  savedSource
	tasks  codec.Codec[savedSource]
	splits codec.Codec[savedSplit]
	// byContents says that the old tasks have byContentsKey.
	byContents bool
}

func rescaleSource(_, to int) graph.Rescaler {
	r := &sourceRescaler{to: to, saved: savedSource{Stated: progress.All(), Furthest: progress.Start}}
	r.tasks, _ = codec.For[savedSource]() // Both types can be encoded.
	r.splits, _ = codec.For[savedSplit]()
	return r
}

func (r *sourceRescaler) Survey(_ int, key, value []byte) error {
	r.byContents = r.byContents || string(key) == byContentsKey
	if string(key) != sourceTaskKey {
		return nil
	}
	var old savedSource
	err := decodeSourceEntry(r.tasks, key, value, &old)
	// A task without splits advances to Furthest, so that must not exceed what it could have inherited.
	r.saved = savedSource{r.saved.Stated.Intersect(old.Stated), max(r.saved.Furthest, min(old.Furthest, old.Stated.Frontier()))}
	return err
}

func (r *sourceRescaler) Plan(emit graph.Emit) error {
	entry, err := r.tasks.Append(nil, &r.saved)
	for task := range r.to {
		emit(task, []byte(sourceTaskKey), entry)
		if r.byContents {
			emit(task, []byte(byContentsKey), []byte{1})
		}
	}
	return err
}

func (r *sourceRescaler) Route(_ int, key, value []byte, emit graph.Emit) error {
	if !strings.HasPrefix(string(key), splitPrefix) {
		return nil
	}
	var split savedSplit
	err := decodeSourceEntry(r.splits, key, value, &split)
	if err == nil {
		emit(int(split.Number%uint64(r.to)), key, value)
	}
	return err
}
