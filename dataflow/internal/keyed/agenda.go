// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the agenda, a queue of the times at which keys are due that need not fit into memory.
//
// A reminder is a time and a key. It is only a hint: the key's entry has the time of its one valid reminder, which is no later than its
// earliest timer. Postponing or deleting a timer therefore costs nothing, and a reminder may be delivered again after a restore.
//
// New reminders are in a heap. A checkpoint sorts them and moves them to the store in runs of equal length, except for the earliest few,
// which it writes as run 0. Memory then has only the next time of each run, until that time comes. A run is deleted when it is used up.

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// heap is a binary heap with the earliest time on top.
type heap[T any] []Stamped[T]

func (h heap[T]) next() int64 {
	if len(h) == 0 {
		return progress.End
	}
	return h[0].time
}

func (h *heap[T]) push(time int64, value T) {
	*h = append(*h, Stamped[T]{time, value})
	for s, i := *h, len(*h)-1; i > 0 && s[i].time < s[(i-1)/2].time; i = (i - 1) / 2 {
		s[i], s[(i-1)/2] = s[(i-1)/2], s[i]
	}
}

func (h *heap[T]) pop() T {
	s, last := *h, len(*h)-1
	top := s[0].value
	s[0], s[last] = s[last], Stamped[T]{}
	for i, child := 0, 1; child < last; i, child = child, 2*child+1 {
		if child+1 < last && s[child+1].time < s[child].time {
			child++
		}
		if s[i].time <= s[child].time {
			break
		}
		s[i], s[child] = s[child], s[i]
	}
	*h = s[:last]
	return top
}

// run is a sorted list of reminders in the store.
type run[K comparable] struct {
	id uint64
	// used counts the reminders that have been delivered.
	used int
	// times and keys are nil unless the run is in memory, where it takes about bytes. It stays there while it is uncommitted.
	times       []int64
	keys        []K
	bytes       int64
	uncommitted bool
}

type agenda[K comparable] struct {
	context graph.Context
	stage   *Stage[K]
	clock   clock
	recent  heap[K]
	runs    heap[*run[K]]
	lastID  uint64
	// added counts the new reminders since the last checkpoint, and changed says that recent differs from run 0.
	added   int64
	changed bool
	// written has the runs of the last checkpoint until it is committed, and usedUp those that the next one deletes.
	written []*run[K]
	usedUp  []uint64
	// loaded is the size of the runs that are in memory.
	loaded int64
	data   []byte
}

func (a *agenda[K]) name(id uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{runPrefix, byte(a.clock)}, id)
}

func (a *agenda[K]) dirty() int64 { return a.added * int64(unsafe.Sizeof(Stamped[K]{})) }

// next returns the time of the earliest reminder, or progress.End.
func (a *agenda[K]) next() int64 { return min(a.recent.next(), a.runs.next()) }

func (a *agenda[K]) push(time int64, key K) {
	a.recent.push(time, key)
	a.added, a.changed = a.added+1, true
}

// pop removes the earliest reminder, and returns its key.
func (a *agenda[K]) pop() (key K, err error) {
	if a.recent.next() <= a.runs.next() {
		a.changed = true
		return a.recent.pop(), nil
	}
	r := a.runs.pop()
	if r.times == nil {
		if a.data, err = mustGet(a.context, a.data, a.name(r.id)); err != nil {
			return key, err
		}
		if err := a.decode(r, a.data); err != nil {
			return key, fmt.Errorf("decode the state entry %x: %w", a.name(r.id), err)
		}
		a.hold(r, len(a.data))
	}
	key = r.keys[r.used]
	if r.used++; r.used == len(r.times) {
		a.usedUp = append(a.usedUp, r.id)
		a.unload(r)
		return key, nil
	}
	a.runs.push(r.times[r.used], r)
	if !r.uncommitted && a.loaded > max(a.context.Memory()/4, r.bytes) {
		a.unload(r)
	}
	return key, nil
}

// hold accounts for a run that has come into memory.
func (a *agenda[K]) hold(r *run[K], encodedBytes int) {
	r.bytes = int64(encodedBytes + len(r.keys)*int(unsafe.Sizeof(Stamped[K]{})))
	a.loaded += r.bytes
}

func (a *agenda[K]) unload(r *run[K]) {
	a.loaded -= r.bytes
	r.times, r.keys, r.bytes, r.uncommitted = nil, nil, 0, false
}

func (a *agenda[K]) decode(r *run[K], src []byte) error {
	n, src, err := cutCount(src)
	if err != nil || n <= r.used {
		return errMalformed
	}
	r.times, r.keys = make([]int64, n), make([]K, n)
	if src, err = decodeTimes(src, r.times); err != nil {
		return err
	}
	return atEnd(a.stage.keys.DecodeAll(src, r.keys))
}

func (a *agenda[K]) restore(id uint64, e storedEntry) error {
	r := &run[K]{id: id}
	if id == 0 {
		value, err := e.value(a.context)
		if err != nil {
			return err
		}
		if err := a.decode(r, value); err != nil {
			return err
		}
		for i, key := range r.keys {
			a.recent.push(r.times[i], key)
		}
		return nil
	}
	var first [1]int64
	_, rest, err := e.count()
	if err == nil {
		_, err = decodeTimes(rest, first[:])
	}
	a.runs.push(first[0], r)
	a.lastID = max(a.lastID, id)
	return err
}

func (a *agenda[K]) snapshot(changes *stateapi.Batch) error {
	for _, id := range a.usedUp {
		changes.Delete(a.name(id))
	}
	if a.usedUp = a.usedUp[:0]; !a.changed {
		return nil
	}
	a.added, a.changed = 0, false
	// A sorted slice is still a heap.
	slices.SortFunc(a.recent, func(x, y Stamped[K]) int { return cmp.Compare(x.time, y.time) })
	kept := len(a.recent) % a.stage.limits.run
	for reminders := range slices.Chunk(a.recent[kept:], a.stage.limits.run) {
		a.lastID++
		r := &run[K]{id: a.lastID, uncommitted: true}
		if err := a.write(changes, r, reminders); err != nil {
			return err
		}
		a.hold(r, len(a.data))
		a.runs.push(r.times[0], r)
		a.written = append(a.written, r)
	}
	clear(a.recent[kept:])
	if a.recent = a.recent[:kept]; kept == 0 {
		changes.Delete(a.name(0))
		return nil
	}
	return a.write(changes, &run[K]{}, a.recent)
}

// write fills a run with reminders, and adds it to changes.
func (a *agenda[K]) write(changes *stateapi.Batch, r *run[K], reminders []Stamped[K]) (err error) {
	r.times, r.keys = make([]int64, len(reminders)), make([]K, len(reminders))
	for i, x := range reminders {
		r.times[i], r.keys[i] = x.time, x.value
	}
	a.data = appendTimes(binary.AppendUvarint(a.data[:0], uint64(len(reminders))), r.times)
	if a.data, err = a.stage.keys.AppendAll(a.data, r.keys); err != nil {
		return fmt.Errorf("encode a key: %w", err)
	}
	changes.Put(a.name(r.id), a.data)
	return nil
}

// commit notes that the store shows the last snapshot.
func (a *agenda[K]) commit() {
	for _, r := range a.written {
		a.unload(r)
	}
	a.written = nil
}
