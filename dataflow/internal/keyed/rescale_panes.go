// SPDX-License-Identifier: Apache-2.0

package keyed

// This file divides the state of tumbling and sliding windows among another number of key groups.
//
// A new group takes keys from old groups whose pages begin at different orders. Its pages begin wherever one of theirs does, and each
// segment is cut to fit. The ids of the parts keep the order of each old group's segments, so a key's accumulators merge as before.
//
// A window is ready in the new groups if it was in any old one, because all its records preceded the barrier. It has fired only if it had
// in all. The state is refused if that would emit a result again, which is so when an old group has begun or finished a window that is
// not finished everywhere, and still has one of its panes.

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

var errFiring = errors.New("the last checkpoint was taken while a window was firing; " +
	"submit the previous build, kill it with a wait that lets its windows fire, and rescale again")

// storesWindows declares that the stage's state consists of panes of the lane's accumulators.
func storesWindows[K comparable, A any](l *lane[K, A], shape Shape) {
	l.stage.rescaleWindows = func(from, to int) graph.Rescaler {
		return &windowRescaler[K, A]{
			regrouping: regrouping[K]{l.stage, from, to}, lane: l, shape: shape,
			fired: make([]progress.Ranges, from), panes: map[int64]*paneSurvey{},
		}
	}
}

type windowRescaler[K comparable, A any] struct {
	regrouping[K]
	lane  *lane[K, A]
	shape Shape
	// ready is the union over the old groups, and fired has an element for each.
	ready progress.Ranges
	fired []progress.Ranges
	panes map[int64]*paneSurvey
}

// paneSurvey lists the segments of one pane in all old groups.
type paneSurvey struct {
	// segments is sorted by Plan. The position of a segment then gives its new id.
	segments []oldSegment
	// pages has the sorted first orders of the pages of each new group.
	pages map[int][]uint32
}

type oldSegment struct {
	id    uint64
	group int
	from  uint32
}

func compareSegments(a, b oldSegment) int {
	return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.group, b.group), cmp.Compare(a.from, b.from))
}

func parseSegmentKey(group int, key []byte) (start int64, s oldSegment, err error) {
	if key[0] != segmentPrefix || len(key) != len(segmentKey{}) {
		return 0, s, errMalformed
	}
	return int64(binary.BigEndian.Uint64(key[1:])), oldSegment{binary.BigEndian.Uint64(key[13:]), group, binary.BigEndian.Uint32(key[9:])}, nil
}

func (r *windowRescaler[K, A]) Survey(task int, key, value []byte) error {
	if key[0] == windowsPrefix {
		var w windows[K, A, struct{}]
		if err := w.restoreProgress(value); err != nil {
			return err
		}
		if w.cursor.from > 0 || w.cursor.emitted > 0 {
			return errFiring
		}
		r.ready, r.fired[task] = r.ready.Union(w.ready), w.fired
		return nil
	}
	start, s, err := parseSegmentKey(task, key)
	if err != nil {
		return err
	}
	if r.panes[start] == nil {
		r.panes[start] = &paneSurvey{pages: map[int][]uint32{}}
	}
	r.panes[start].segments = append(r.panes[start].segments, s)
	return nil
}

func (r *windowRescaler[K, A]) Plan(emit graph.Emit) error {
	fired := progress.All()
	for _, own := range r.fired {
		fired = fired.Intersect(own)
	}
	ahead := make([]progress.Ranges, r.from)
	for group, own := range r.fired {
		ahead[group] = own.Intersect(fired.Complement())
	}
	for start, p := range r.panes {
		slices.SortFunc(p.segments, compareSegments)
		for _, s := range p.segments {
			if overlaps(ahead[s.group], r.shape.resultsOf(start)) {
				return errFiring
			}
			// A group is a range of hashes, so these are the new groups that overlap the old one.
			for group := s.group * r.to / r.from; group*r.from < (s.group+1)*r.to; group++ {
				p.pages[group] = append(p.pages[group], s.from)
			}
		}
		for group, pages := range p.pages {
			slices.Sort(pages)
			p.pages[group] = slices.Compact(pages)
		}
	}
	for group := range r.to {
		emit(group, []byte{windowsPrefix}, fired.Append(r.ready.Append(nil)))
	}
	return nil
}

func (r *windowRescaler[K, A]) Route(task int, key, value []byte, emit graph.Emit) error {
	if key[0] == windowsPrefix {
		return nil
	}
	start, s, err := parseSegmentKey(task, key)
	p := r.panes[start]
	if err != nil || p == nil {
		return errMalformed
	}
	position, surveyed := slices.BinarySearchFunc(p.segments, s, compareSegments)
	if !surveyed {
		return errMalformed
	}
	parts, err := r.divide(p, task, value)
	if err != nil {
		return err
	}
	var data []byte
	for at, rows := range parts {
		if data, err = r.lane.appendRows(data[:0], rows); err != nil {
			return fmt.Errorf("encode an accumulator: %w", err)
		}
		name := (&pane[K, A]{start: start}).key(uint64(at.from), uint64(position)+1)
		emit(at.group, name[:], data)
	}
	return nil
}

// newPage names a page of a new group.
type newPage struct {
	group int
	from  uint32
}

// divide sorts the rows of a segment by their new pages.
func (r *windowRescaler[K, A]) divide(p *paneSurvey, task int, value []byte) (map[newPage]*columns[K, A], error) {
	var rows columns[K, A]
	if err := atEnd(r.lane.decodeRows(value, &rows, len(value))); err != nil {
		return nil, err
	}
	parts := map[newPage]*columns[K, A]{}
	for i, key := range rows.keys {
		group, err := r.group(key, task)
		if err != nil {
			return nil, err
		}
		n, exact := slices.BinarySearch(p.pages[group], rows.orders[i])
		if !exact {
			n--
		}
		if n < 0 {
			return nil, errMalformed
		}
		at := newPage{group, p.pages[group][n]}
		part := parts[at]
		if part == nil {
			part = &columns[K, A]{}
			parts[at] = part
		}
		part.keys, part.values = append(part.keys, key), append(part.values, rows.values[i])
	}
	return parts, nil
}
