// SPDX-License-Identifier: Apache-2.0

// This file keeps the remaining time of entries that have a time to live. Each task counts it on a clock of its own.

package rescale

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
)

// clocks has the record of each old task, and the one that all new tasks get.
type clocks struct {
	old  []statettl.Record
	next statettl.Record
}

func (o *oldStates) readClocks(ctx context.Context, c *change) (k clocks, err error) {
	k.old = make([]statettl.Record, c.From)
	for task, i := range c.old {
		if i == absent { // It has no entries, so any other task's record will do.
			i = slices.Max(c.old)
		}
		s := &o.states[i]
		value, err := relay.ExpiryRecord().Ask(ctx, o.caller, o.scope, s.Node, relay.TaskOf(s.Name))
		if err == nil && value != nil {
			k.old[task], err = statettl.Parse(value)
		}
		if err != nil {
			return k, fmt.Errorf("task %d: %w", task, err)
		}
	}
	k.next, err = statettl.Merge(k.old)
	return k, indivisible(err)
}

// start gives the new states their record.
func (k clocks) start(ctx context.Context, to *newStates) error {
	if k.next.Phase == statettl.Off {
		return nil
	}
	var batch stateapi.Batch
	batch.Put([]byte(statettl.Key), k.next.Bytes())
	return to.sendToAll(ctx, batch.Bytes())
}

// carry wraps the reading of an old task, so that it has no reserved keys and no expired entries, and its deadlines are on the new clock.
func (k clocks) carry(task int, read reading) reading {
	var buffer []byte
	convert := func(stored []byte) (value []byte, keep bool) {
		if k.next.Phase == statettl.Off { // A prepared batch may still delete a reserved key.
			return stored, true
		}
		buffer, keep = k.old[task].Carry(buffer[:0], stored, k.next)
		return buffer, keep
	}
	return func(yield func(key, value []byte) error) ([]byte, error) {
		prepared, err := read(func(key, stored []byte) error {
			if value, keep := convert(stored); keep && !statettl.Reserved(key) {
				return yield(key, value)
			}
			return nil
		})
		if err != nil || prepared == nil {
			return nil, err
		}
		var batch stateapi.Batch
		err = stateapi.Operations(prepared, func(op byte, key, stored []byte) error {
			switch value, keep := convert(stored); {
			case statettl.Reserved(key):
			case op != stateapi.OpDelete && keep:
				batch.Put(key, value)
			default:
				batch.Delete(key)
			}
			return nil
		})
		return batch.Bytes(), err
	}
}
