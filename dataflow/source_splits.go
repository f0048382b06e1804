// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file gives a source's task its splits, at the start and when more are found.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/eventtime"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// shownEnded is the number of ended splits that a task keeps in its statistics.
const shownEnded = 32

// discovery lists a source's splits in the background.
type discovery struct {
	background background
	// listing is not nil while the splits are being listed. Otherwise listAt is the time at which that starts again.
	listing chan splitList
	listAt  time.Time
	// listedAt is the start of the last listing that has ended, and vetted is what the task may inherit.
	listedAt time.Time
	vetted   progress.Ranges
	// quietUntil is the time by which the other tasks know of the splits that this one has found.
	quietUntil time.Time
	// reviewed says that the reader has been told of the last listing.
	reviewed bool
	// recent has the IDs of the splits that ended last.
	recent []string
}

type splitList struct {
	splits []Split
	err    error
	// began is the start of the listing, and offered is what the task had been offered by then.
	began   time.Time
	offered progress.Ranges
}

func (h *sourceHead[T]) Open(ctx context.Context) error {
	h.background.open(ctx)
	h.now, h.reportError = h.task.Now(), ambient.From(ctx).Report
	h.heardAt, h.listedAt, h.listAt = h.now, h.now, h.now.Add(h.info.Discover)
	saved, restored, err := h.restore()
	if err != nil {
		return h.wrap("read the state", err)
	}
	reader, err := h.source.Open(ctx, h.task.public())
	if err != nil {
		return h.wrap("open", err)
	}
	h.reader, h.unanchored = reader, h.info.StartsAtPresent && !restored
	if r, ok := reader.(interface{ IdentifyByContents(may bool) }); ok {
		h.unsavedMark = !restored
		r.IdentifyByContents(h.byContents || !restored)
	}
	ids := slices.Sorted(maps.Keys(saved))
	for _, id := range ids {
		if listener, ok := reader.(EndListener); ok && saved[id].Ended {
			if err := listener.Ended(saved[id].split(id), saved[id].Position); err != nil {
				return h.wrap(fmt.Sprintf("restore split %q", id), err)
			}
		}
	}
	listed, err := h.source.Splits(ctx)
	if err != nil {
		return h.wrap("list the splits", err)
	}
	// A split that is no longer listed keeps its state, and its reader decides what its absence means.
	for _, id := range ids {
		if err := h.assign(saved[id].split(id), saved[id]); err != nil {
			return err
		}
	}
	if err := h.adopt(listed, restored); err != nil {
		return err
	}
	if !h.timed {
		// Without event time nothing is late, so a source that had ended can go on with new splits.
		h.stated = nil
	}
	return nil
}

// adopt assigns those of the listed splits that belong to this task and are new to it.
func (h *sourceHead[T]) adopt(listed []Split, added bool) error {
	id := h.task.Task()
	seen := make(map[string]bool, len(listed))
	for _, split := range listed {
		known, mine := h.splits[split.ID], split.Number%uint64(id.Tasks) == uint64(id.Index)
		var problem string
		switch {
		case split.ID == "" || seen[split.ID]:
			problem = "its ID is empty or is used twice"
		case outside(split).IsAll():
			problem = "its range of event time is empty"
		case known != nil && !mine:
			problem = fmt.Sprintf("its number has changed from %d to %d, so another task would read it again", known.Number, split.Number)
		case known == nil && mine:
			split.Added = added
			if err := h.assign(split, &savedSplit{}); err != nil {
				return err
			}
		}
		if seen[split.ID] = true; problem != "" {
			return Halt(fmt.Errorf("source %q: split %q: %s", h.task.name, split.ID, problem))
		}
	}
	return nil
}

func (h *sourceHead[T]) assign(split Split, saved *savedSplit) error {
	s := &splitState[T]{Split: split, key: split.ID, ended: saved.Ended, backlog: -1}
	s.ID, _, _ = strings.Cut(split.ID, "\x00")
	if h.splits[split.ID] = s; s.ended {
		return nil
	}
	if len(saved.Position) > 0 {
		s.position = saved.Position
	}
	rules := h.rules
	rules.WallClock = h.task.graph.Replicas == 1
	s.clock = eventtime.New(rules, saved.Clock, h.now.UnixMilli())
	if h.timed {
		if h.stated.IsAll() {
			h.task.Log().Warn("the source had ended before this split appeared, so all its records are late", zap.String("split", s.ID))
		}
		s.clock.Declare(outside(split).Union(h.stated))
	}
	var err error
	if s.reader, err = h.reader.Assign(split, s.position); err != nil {
		return h.wrap(fmt.Sprintf("assign split %q", s.ID), err)
	}
	h.live = append(h.live, s)
	return nil
}

// end takes the last position of a split that has ended.
func (h *sourceHead[T]) end(s *splitState[T]) error {
	if err := h.locate(s); err != nil {
		return err
	}
	s.clock.Settle(h.now.UnixMilli())
	h.furthest = max(h.furthest, s.clock.Watermark())
	s.reader, s.clock = nil, nil
	h.ended = append(h.ended, s)
	h.recent = append(h.recent[max(len(h.recent)+1-shownEnded, 0):], s.ID)
	return nil
}

// discover starts a listing of the splits when one is due, and adopts the result of one that is complete.
func (h *sourceHead[T]) discover(inherited progress.Ranges) error {
	if !h.reviewed {
		h.reviewed = true
		if r, ok := h.reader.(interface{ ReviewListing() error }); ok {
			if err := r.ReviewListing(); err != nil {
				return h.wrap("list the splits", err)
			}
		}
	}
	if h.info.Discover <= 0 {
		return nil
	}
	select {
	case list := <-h.listing:
		h.listing, h.listAt, h.reviewed = nil, h.now.Add(h.info.Discover), false
		if errors.Is(list.err, engine.ErrHalted) {
			return h.wrap("list the splits", list.err)
		}
		h.listedAt, h.vetted = list.began, h.vetted.Union(list.offered)
		known := len(h.splits)
		if list.err != nil {
			h.task.Log().Warn("cannot look for new splits", zap.Error(list.err))
		} else if err := h.adopt(list.splits, true); err != nil {
			return err
		}
		if len(h.splits) > known && h.task.Task().Tasks > 1 {
			h.quietUntil = h.listAt
		}
	default:
	}
	switch {
	case h.listing != nil:
	case h.now.Before(h.listAt):
		h.wakeBy(h.listAt)
	default:
		result, began := make(chan splitList, 1), h.now
		h.listing = result
		h.background.start(func(ctx context.Context) {
			list := h.list(ctx)
			list.began, list.offered = began, inherited
			result <- list
			h.task.Wake()
		})
	}
	return nil
}

func (h *sourceHead[T]) list(ctx context.Context) (list splitList) {
	defer guard(h.task.name, &list.err)
	list.splits, list.err = h.source.Splits(ctx)
	return list
}
