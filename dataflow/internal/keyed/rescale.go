// SPDX-License-Identifier: Apache-2.0

package keyed

// This file divides the state of sessions, interval joins and process functions among another number of key groups.
//
// A key's entry and its reminders go to its new group. Every group gets the earliest frontiers of the old ones, because it may have received
// a key whose timers have not fired yet. A timer that has fired is gone from its key's entry, so it does not fire again.

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Rescaler is the Rescale of graph.Stage. It may be called once the operator has been planned.
func (s *Stage[K]) Rescaler(from, to int) graph.Rescaler {
	if s.rescaleWindows != nil {
		return s.rescaleWindows(from, to)
	}
	return &keyRescaler[K]{regrouping: regrouping[K]{s, from, to}, frontiers: [2]int64{progress.End, progress.End}}
}

// regrouping is a change of a stage's number of key groups.
type regrouping[K comparable] struct {
	stage    *Stage[K]
	from, to int
}

// group returns the new group of a key that was found in an old one.
func (r regrouping[K]) group(key K, old int) (int, error) {
	hash := r.stage.hash(key)
	if own := codec.Group(hash, r.from); own != old {
		return 0, fmt.Errorf("the key %.200s is stored in key group %d, but belongs to %d", fmt.Sprint(key), old, own)
	}
	return codec.Group(hash, r.to), nil
}

type keyRescaler[K comparable] struct {
	regrouping[K]
	// frontiers are the earliest among the old groups that have stored any, and timed counts those groups.
	frontiers [2]int64
	timed     int
	lastRun   atomic.Uint64
}

func (r *keyRescaler[K]) Survey(_ int, key, value []byte) error {
	if key[0] != frontiersPrefix {
		return nil
	}
	var own [2]int64
	err := atEnd(decodeTimes(value, own[:]))
	r.frontiers, r.timed = [2]int64{min(r.frontiers[0], own[0]), min(r.frontiers[1], own[1])}, r.timed+1
	return err
}

func (r *keyRescaler[K]) Plan(emit graph.Emit) error {
	if r.timed == r.from {
		for group := range r.to {
			emit(group, []byte{frontiersPrefix}, appendTimes(nil, r.frontiers[:]))
		}
	}
	return nil
}

func (r *keyRescaler[K]) Route(task int, key, value []byte, emit graph.Emit) error {
	switch {
	case key[0] == frontiersPrefix:
		return nil
	case key[0] == runPrefix && len(key) == 10:
		return r.routeRun(task, clock(key[1]), value, emit)
	case key[0] != keyPrefix:
		return errMalformed
	}
	var owner K
	if err := atEnd(r.stage.keys.Decode(key[1:], &owner)); err != nil {
		return err
	}
	group, err := r.group(owner, task)
	if err == nil {
		emit(group, key, value)
	}
	return err
}

// routeRun divides a run of reminders. No part gets the id 0, of which a group can have only one.
func (r *keyRescaler[K]) routeRun(task int, c clock, value []byte, emit graph.Emit) error {
	a, old := agenda[K]{stage: r.stage, clock: c}, &run[K]{}
	if err := a.decode(old, value); err != nil {
		return err
	}
	parts := map[int]run[K]{}
	for i, key := range old.keys {
		group, err := r.group(key, task)
		if err != nil {
			return err
		}
		parts[group] = run[K]{times: append(parts[group].times, old.times[i]), keys: append(parts[group].keys, key)}
	}
	name := a.name(r.lastRun.Add(1))
	for group, part := range parts {
		data, err := r.stage.keys.AppendAll(appendTimes(binary.AppendUvarint(nil, uint64(len(part.keys))), part.times), part.keys)
		if err != nil {
			return fmt.Errorf("encode a key: %w", err)
		}
		emit(group, name, data)
	}
	return nil
}
