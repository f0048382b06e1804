// SPDX-License-Identifier: Apache-2.0

package keyed

// This file has what sessions, interval joins and process functions share: an entry for each key, and timers on two clocks.

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// clock says which time a timer follows. An event timer fires when the frontier has passed its time, and a processing timer when the
// clock has reached it or the input has ended.
type clock uint8

const (
	eventClock clock = iota
	processingClock
)

// dueTimes has a time on each clock, or progress.End for none. Functions return the two times apart, because an array would be passed
// in memory and stall its reader.
type dueTimes [2]int64

func never() dueTimes { return dueTimes{progress.End, progress.End} }

// rules is what distinguishes the operators. S is the state of one key.
type rules[K comparable, S any] interface {
	// due returns the earliest timers of a state, and whether it can be deleted.
	due(state *S) (event, processing int64, empty bool)
	// fire handles the earliest timer on a clock, whose time is t.
	fire(key K, state *S, c clock, t int64)
	// frontier returns that of the output, given that of the input and a time that no event timer precedes.
	frontier(input, reminder int64) int64
	// flush passes on the results.
	flush() error
}

// perKey is an Operator without the method Process.
type perKey[K comparable, S any] struct {
	cache[K, S]
	rules   rules[K, S]
	agendas [2]agenda[K]
	// untimed says that the times of records mean nothing, so none is late, and the frontiers are not stored.
	untimed bool
	// takesLate says that the operator itself decides on the rows that are behind the frontier.
	takesLate bool
	// input and output are the frontiers, and stored has those of the last checkpoint.
	input, output int64
	stored        [2]int64
	// now is the processing time of the current call.
	now int64
	// loadedToFire counts the bytes that timers have read from the store since the last snapshot.
	loadedToFire   int64
	received, late int64
	// firing is the key whose timer is being handled.
	firing [1]K
}

func newPerKey[K comparable, S any](c graph.Context, s *Stage[K], states codec.Codec[S], r rules[K, S]) *perKey[K, S] {
	o := &perKey[K, S]{rules: r, input: progress.Start, output: progress.Start, stored: [2]int64{progress.Start, progress.Start}}
	o.cache = cache[K, S]{context: c, stage: s, states: states, table: table[K, uint32]{spread: inOrder}, generation: 1}
	for i := range o.agendas {
		o.agendas[i] = agenda[K]{context: c, stage: s, clock: clock(i)}
	}
	return o
}

// eachRow calls handle with the index of each row and the state of its key. Sources hold back late records, so a row can be behind the
// frontier only if it comes from a source that an upgrade has added. It is counted as late.
func eachRow[K comparable, S, V any](o *perKey[K, S], rows *columns[K, V], handle func(i int, state *S)) (err error) {
	defer rescue(o.stage.blame, &err)
	i := 0
	defer annotate(rows.values, &i)
	defer annotateOverflow(rows.keys, &i)
	o.received += int64(len(rows.keys))
	for ; i < len(rows.keys); i++ {
		if i%prefetchRows == 0 {
			end := min(i+prefetchRows, len(rows.orders))
			if err := o.readAhead(rows.keys[i:end], rows.orders[i:end]); err != nil {
				return err
			}
			o.prefetch(rows.orders[i:end])
		}
		if !o.untimed {
			if err := checkTime(rows.times[i]); err != nil {
				return err
			}
			if rows.times[i] < o.input && !o.takesLate {
				o.late++
				continue
			}
		}
		e, err := o.get(rows.keys[i], rows.orders[i])
		if err != nil {
			return err
		}
		handle(i, &e.state)
		o.settle(e)
	}
	return o.rules.flush()
}

// settle notes that an entry has changed, and adds a reminder if its earliest timer precedes the one that it has.
func (o *perKey[K, S]) settle(e *entry[K, S]) {
	var due dueTimes
	if due[eventClock], due[processingClock], e.empty = o.rules.due(&e.state); e.empty {
		var zero S
		e.state, e.reminded = zero, never()
	}
	for c, t := range &due {
		if t < e.reminded[c] {
			e.reminded[c] = t
			o.agendas[c].push(t, e.key)
		}
	}
	if o.update(e); o.sharing.left > 0 {
		o.sharing.after(e, o.context.Log())
	}
}

// nextClock returns a clock that has a reminder to deliver.
func (o *perKey[K, S]) nextClock() (clock, bool) {
	if o.agendas[eventClock].next() < o.input {
		return eventClock, true
	}
	next := o.agendas[processingClock].next()
	return processingClock, next <= o.now || o.input == progress.End && next != progress.End
}

// remind delivers the earliest reminder on a clock. If the key's timer has been postponed, that only adds a later reminder, so timers fire
// in the order of their times.
func (o *perKey[K, S]) remind(c clock) error {
	t := o.agendas[c].next()
	key, err := o.agendas[c].pop()
	if err != nil {
		return err
	}
	order, loaded := o.stage.order(o.stage.hash(key)), o.loaded
	e, err := o.get(key, order)
	if err != nil {
		return err
	}
	if e.reminded[c] != t {
		if e.empty {
			o.emptied++
		}
		return nil
	}
	o.loadedToFire += o.loaded - loaded
	e.reminded[c], o.firing[0] = progress.End, key
	var due dueTimes
	if due[eventClock], due[processingClock], _ = o.rules.due(&e.state); due[c] <= t {
		o.rules.fire(key, &e.state, c, due[c])
	}
	o.settle(e)
	return nil
}

func (o *perKey[K, S]) Step(finished progress.Ranges) (status graph.Status, err error) {
	defer rescue(o.stage.blame, &err)
	defer annotateKey(o.firing[:], new(int))
	o.input = max(o.input, finished.Frontier())
	o.now = o.context.Now().UnixMilli()
	// Pausing the sources does not stop timers from filling the cache, so they wait for the next checkpoint themselves.
	waiting := false
	for n := 0; ; n++ {
		c, due := o.nextClock()
		waiting = due && o.loadedToFire > o.context.Memory() && o.dirty > o.context.Memory()
		if status.More = due && !waiting; !status.More || n == o.stage.limits.step {
			break
		}
		if err := o.remind(c); err != nil {
			return status, err
		}
	}
	o.trim()
	o.refill()
	next := o.agendas[processingClock].next()
	if frontier := o.rules.frontier(o.input, o.agendas[eventClock].next()); o.input != progress.End || next == progress.End {
		o.output = max(o.output, frontier)
	}
	if next != progress.End && !waiting {
		status.WakeAt = time.UnixMilli(next)
	}
	status.Finished = progress.Before(o.output)
	status.Dirty = o.dirty + o.agendas[eventClock].dirty() + o.agendas[processingClock].dirty()
	return status, o.rules.flush()
}

func (o *perKey[K, S]) Open(context.Context) error {
	scanned, err := restoreListed(o.context, func(e storedEntry) error {
		switch key := e.key; {
		case key[0] == keyPrefix:
			o.restoreKey(key[1:])
			return nil
		case key[0] == runPrefix && len(key) == 10 && int(key[1]) < len(o.agendas):
			return o.agendas[key[1]].restore(binary.BigEndian.Uint64(key[2:]), e)
		case key[0] == frontiersPrefix:
			return o.restoreFrontiers(e)
		}
		return errMalformed
	})
	o.refilling = !scanned
	return err
}

func (o *perKey[K, S]) restoreFrontiers(e storedEntry) error {
	value, err := e.value(o.context)
	if err != nil {
		return err
	}
	err = atEnd(decodeTimes(value, o.stored[:]))
	if !o.untimed {
		o.input = o.stored[0]
		o.output = o.stored[1]
	}
	return err
}

func (o *perKey[K, S]) Snapshot(_ int64, changes *stateapi.Batch) error {
	if now := [2]int64{o.input, o.output}; now != o.stored && !o.untimed {
		o.stored = now
		changes.Put([]byte{frontiersPrefix}, appendTimes(nil, now[:]))
	}
	o.loadedToFire = 0
	if err := o.snapshot(changes); err != nil {
		return err
	}
	for i := range o.agendas {
		if err := o.agendas[i].snapshot(changes); err != nil {
			return err
		}
	}
	return nil
}

func (o *perKey[K, S]) Committed(int64) error {
	o.commit()
	for i := range o.agendas {
		o.agendas[i].commit()
	}
	return nil
}

func (o *perKey[K, S]) Describe(into *graph.Report) {
	into.In, into.Late, into.Cached = o.received, o.late, o.bytes+o.agendas[eventClock].loaded+o.agendas[processingClock].loaded
	into.Warning = o.sharing.found
}

func (o *perKey[K, S]) Close() error { return nil }
