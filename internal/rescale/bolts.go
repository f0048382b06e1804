// SPDX-License-Identifier: Apache-2.0

// This file moves the entries of bolts to the tasks to which a fields grouping sends their keys.

package rescale

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gust-stream/gust/stateapi"
)

// batchBytes is the size at which a reader passes on what it has collected for one new task.
const batchBytes = 32 << 10

// planBolts plans a change for each state of the named bolts that has another number of tasks or grouping. A task may have several states.
func (r *run) planBolts(ctx context.Context) (changes []*change, _ error) {
	if err := checkBolts(r.old.states, slices.Sorted(maps.Keys(r.Tasks))); err != nil {
		return nil, err
	}
	for _, component := range componentsOf(r.old.states) {
		bolt, part, named := boltOf(r.old.states, component, r.Tasks)
		if !named {
			continue
		}
		c, err := r.newChange(component, r.Tasks[bolt])
		if err != nil {
			return nil, err
		}
		regroup, err := r.applyFields(c)
		switch {
		case err != nil:
		case regroup != nil:
			err = r.planRegroup(ctx, c, regroup, part)
		case c.From == c.To:
			continue
		default:
			err = r.planDivision(ctx, c, part)
		}
		if err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// planDivision checks that the states of a bolt can be divided, and completes their change. part names an additional state of the bolt.
func (r *run) planDivision(ctx context.Context, c *change, part string) error {
	if strings.HasPrefix(part, "window") {
		return fmt.Errorf("cannot rescale %s: it is a windowed bolt, and Storm stores its windows by task and not by key",
			strings.TrimSuffix(c.Component.Component, "/"+part))
	}
	clocks, err := r.old.readClocks(ctx, c)
	if err != nil {
		return c.refuse(err)
	}
	records, err := r.old.readRecords(ctx, c, clocks)
	if err != nil {
		return c.refuse(err)
	}
	format, err := r.inferFormat(ctx, c, clocks, records)
	if err != nil {
		return c.refuse(err)
	}
	c.Keys = format.name
	c.fill = r.divide(c, clocks, records, func() placement { return newPlacer(format, c.def.Encoder, c.From, c.To).place })
	return nil
}

// divide returns the change.fill that gives each entry to the task that a placement chooses. Each old task gets its own placement.
func (r *run) divide(c *change, k clocks, records *records, newPlacement func() placement) func(context.Context, *newStates) (uint64, error) {
	return func(ctx context.Context, to *newStates) (uint64, error) {
		if err := k.start(ctx, to); err != nil {
			return 0, err
		}
		var entries atomic.Uint64
		err := r.old.each(ctx, c, func(ctx context.Context, task int, read reading) error {
			n, err := r.route(ctx, newPlacement(), task, k.carry(task, records.carry(task, read)), to)
			entries.Add(n)
			return err
		})
		if err != nil {
			return 0, err
		}
		return entries.Load(), records.finish(ctx, to)
	}
}

// inferFormat reads some keys of each task, and returns the format that explains why they are there.
func (r *run) inferFormat(ctx context.Context, c *change, k clocks, records *records) (keyFormat, error) {
	var candidates []*placer
	formats := formatsFor(c.def.Encoder, r.Keys)
	if c.regroup != nil {
		formats = withLayouts(formats, c.regroup, c.From)
		if formats == nil {
			return keyFormat{}, errors.New("its keys are not lists of the grouped values")
		}
	}
	for _, f := range formats {
		if f.integers != nil {
			f.integers.Store(r.IntegerBits)
		}
		f.maps = records.catalog()
		candidates = append(candidates, newPlacer(f, c.def.Encoder, c.From, c.To))
	}
	if candidates == nil {
		return keyFormat{}, fmt.Errorf("its encoder %q does not write keys in the format %s; leave out --keys", c.def.Encoder, r.Keys)
	}
	keys := make(sample, c.From)
	err := r.old.each(ctx, c, func(_ context.Context, task int, read reading) error {
		add := func(key, _ []byte) error {
			if !keys.add(task, key) {
				return errEnough
			}
			return nil
		}
		prepared, err := k.carry(task, records.carry(task, read))(add)
		if err == nil && prepared != nil {
			err = stateapi.Operations(prepared, func(_ byte, key, _ []byte) error { return add(key, nil) })
		}
		if errors.Is(err, errEnough) {
			return nil
		}
		return err
	})
	switch {
	case err != nil:
		return keyFormat{}, err
	case c.From == 1 && len(keys[0]) > 0 && !r.TrustKeys:
		return keyFormat{}, errors.New("it has one task, so its state cannot show that its keys are the values that its input is grouped by; " +
			"if they are, add --trust-keys")
	}
	format, err := keys.choose(candidates)
	if err != nil {
		return keyFormat{}, err
	}
	return format, r.checkOrder(c, keys, newPlacer(format, c.def.Encoder, c.From, c.To))
}

// placement returns the new task of a key that was found on an old one.
type placement func(task int, key []byte) (int, error)

// route checks all keys of one old task, and sends those of some new tasks. It returns the number of committed entries.
func (r *run) route(ctx context.Context, place placement, task int, read reading, to *newStates) (entries uint64, _ error) {
	batches := make([]stateapi.Batch, len(to.batches))
	uncounted := 0
	flush := func(i int) error {
		batch := batches[i].Bytes()
		batches[i] = stateapi.Batch{}
		r.advance(uncounted)
		uncounted = 0
		return to.send(ctx, to.first+i, batch)
	}
	prepared, err := read(func(key, value []byte) error {
		entries, uncounted = entries+1, uncounted+1
		next, err := place(task, key)
		if err != nil || !to.has(next) {
			return err
		}
		batch := &batches[next-to.first]
		if batch.Len() == 0 {
			batch.Grow(batchBytes + batchBytes/8)
		}
		if batch.Put(key, value); len(batch.Bytes()) < batchBytes {
			return nil
		}
		return flush(next - to.first)
	})
	for i := 0; i < len(batches) && err == nil; i++ {
		err = flush(i)
	}
	if err != nil || prepared == nil {
		return entries, err
	}
	return entries, stateapi.Operations(prepared, func(op byte, key, value []byte) error {
		next, err := place(task, key)
		if err == nil && to.has(next) {
			to.prepare(next, op, key, value)
		}
		return err
	})
}
