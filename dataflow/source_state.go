// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file keeps a source's positions and finished ranges in checkpoints.
//
// The state has one entry for the task and one for each split that it has ever had. They are written in the same snapshot, between two
// steps, so the positions, the statement and the records before the barrier always agree. An entry is written only when it has changed.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/eventtime"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// The state key of a source's task, and the prefix of those of its splits.
const (
	sourceTaskKey = "t"
	splitPrefix   = "s"
)

// byContentsKey marks a source whose splits have been identified by their contents from its start. Earlier releases ignore it.
const byContentsKey = "c"

// savedSource and savedSplit are stored formats. A change to either needs a new version in the stage's state type, and a migration.
type savedSource struct {
	Stated   progress.Ranges
	Furthest int64
}

type savedSplit struct {
	Number       uint64
	From, To     time.Time
	Added, Ended bool
	Position     []byte
	Clock        eventtime.State
}

func (s *savedSplit) split(id string) Split {
	return Split{ID: id, Number: s.Number, From: s.From, To: s.To, Added: s.Added}
}

// sourceState is the part of a source's task that concerns all its splits.
type sourceState struct {
	// stated has the times that the task has finished, and furthest is the highest watermark that any of its splits has had.
	stated   progress.Ranges
	furthest int64

	taskCodec  codec.Codec[savedSource]
	splitCodec codec.Codec[savedSplit]
	// savedTask is the task's entry in the last snapshot, and positions has that snapshot's positions if the reader listens for commits.
	savedTask []byte
	positions map[string][]byte
	// unanchored says that the task must not read, because no committed checkpoint has its first positions.
	unanchored bool
	// byContents says that the state has byContentsKey, and unsavedMark that the next snapshot must add it.
	byContents, unsavedMark bool
}

// restore reads the state, and reports whether there was any.
func (h *sourceHead[T]) restore() (splits map[string]*savedSplit, restored bool, err error) {
	if h.taskCodec, err = codec.For[savedSource](); err != nil {
		return nil, false, err
	}
	if h.splitCodec, err = codec.For[savedSplit](); err != nil {
		return nil, false, err
	}
	splits = map[string]*savedSplit{}
	saved := savedSource{Furthest: progress.Start}
	err = h.task.State().Each(func(key, value []byte) error {
		if string(key) == sourceTaskKey {
			restored = true
			return decodeSourceEntry(h.taskCodec, key, value, &saved)
		}
		h.byContents = h.byContents || string(key) == byContentsKey
		if id, ok := strings.CutPrefix(string(key), splitPrefix); ok {
			splits[id] = new(savedSplit)
			return decodeSourceEntry(h.splitCodec, key, value, splits[id])
		}
		return nil
	})
	h.stated, h.furthest = saved.Stated, saved.Furthest
	return splits, restored, err
}

func decodeSourceEntry[E any](c codec.Codec[E], key, value []byte, entry *E) error {
	rest, err := c.Decode(value, entry)
	if err == nil && len(rest) > 0 {
		err = errors.New("it is too long")
	}
	if err != nil {
		return Halt(fmt.Errorf("the entry %q is damaged: %w", key, err))
	}
	return nil
}

// locate asks a split for its position.
func (h *sourceHead[T]) locate(s *splitState[T]) error {
	position, err := s.reader.Position()
	if err != nil {
		return h.wrap(fmt.Sprintf("get the position of split %q", s.ID), err)
	}
	s.position = bytes.Clone(position)
	return nil
}

func (h *sourceHead[T]) Snapshot(_ int64, changes *stateapi.Batch) error {
	if _, ok := h.reader.(CommitListener); ok {
		h.positions = map[string][]byte{}
	}
	for _, s := range slices.Concat(h.live, h.ended) {
		saved := savedSplit{Number: s.Number, From: s.From, To: s.To, Added: s.Added, Ended: s.ended}
		if !s.ended {
			if err := h.locate(s); err != nil {
				return err
			}
			saved.Clock = s.clock.State()
		}
		if saved.Position = s.position; h.positions != nil {
			h.positions[s.key] = s.position
		}
		if err := putChanged(changes, h.splitCodec, splitPrefix+s.key, &saved, &s.saved); err != nil {
			return err
		}
	}
	h.ended = nil
	if h.unsavedMark {
		h.unsavedMark = false
		changes.Put([]byte(byContentsKey), []byte{1})
	}
	return putChanged(changes, h.taskCodec, sourceTaskKey, &savedSource{h.stated, h.furthest}, &h.savedTask)
}

// putChanged writes an entry unless its encoding is *last.
func putChanged[E any](changes *stateapi.Batch, c codec.Codec[E], key string, entry *E, last *[]byte) error {
	encoded, err := c.Append(nil, entry)
	if err == nil && !bytes.Equal(encoded, *last) {
		changes.Put([]byte(key), encoded)
		*last = encoded
	}
	return err
}

func (h *sourceHead[T]) Committed(int64) error {
	positions := h.positions
	h.positions, h.unanchored = nil, false
	if listener, ok := h.reader.(CommitListener); ok && len(positions) > 0 {
		return h.wrap("report a commit", listener.Committed(positions))
	}
	return nil
}
