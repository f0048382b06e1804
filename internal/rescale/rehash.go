// SPDX-License-Identifier: Apache-2.0

// This file moves the entries that were placed by the hash codes of enums, which differ in each JVM. Their tasks prove nothing, so an entry
// moves only if its key is the grouped value and no other task has that key. All others stay, and the state gets a gap.

package rescale

import (
	"context"
	"errors"
	"hash/maphash"
	"strings"
	"sync"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/state/javavalue"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/worker/grouping"
)

// severalTasks is the holder of a key that more than one task has.
const severalTasks = -1

// scattered has the keys of one component's states.
type scattered struct {
	// class is that of the grouped value, and fields is the number of grouped fields.
	class  string
	fields int
	tasks  int32
	// skipped is the number of bytes before the bolt's own key.
	skipped   int
	isTrident bool

	seed maphash.Seed
	mu   sync.Mutex // guards the other fields until all keys are noted
	// holders has the task of each key that is a grouped value, by its hash. A collision only leaves two entries where they are.
	holders  map[uint64]int
	hasStray bool
}

// home returns the task to which a key belongs, if it is the grouped value. Only Trident fixes the order of several fields in a key.
func (s *scattered) home(key []byte) (task int, ok bool) {
	key = key[s.skipped:]
	decode := javavalue.Grouped
	if s.isTrident {
		decode = javavalue.GroupedByTrident
	}
	value, err := decode(key)
	values, isList := value.([]any)
	if !isList {
		values = []any{value}
	}
	if err != nil || isList != s.isTrident || len(values) != s.fields || !javavalue.HasEnum(key, s.class) {
		return 0, false
	}
	return int(grouping.Index(values, s.tasks)), true
}

func (s *scattered) note(task int, key []byte) {
	_, isGrouped := s.home(key)
	hash := maphash.Bytes(s.seed, key)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch holder, known := s.holders[hash]; {
	case !isGrouped:
		s.hasStray = true
	case known && holder != task:
		s.holders[hash] = severalTasks
		s.hasStray = true
	default:
		s.holders[hash] = task
	}
}

func (s *scattered) place(task int, key []byte) (int, error) {
	if home, ok := s.home(key); ok && s.holders[maphash.Bytes(s.seed, key)] == task {
		return home, nil
	}
	return task, nil
}

// groupedFields returns the number of fields by which all keyed inputs are grouped, or 0 if they differ.
func groupedFields(inputs routing.Inputs) (count int) {
	for _, in := range inputs {
		if in.Kind != routing.ByFields {
			continue
		}
		if count != 0 && count != len(in.Fields) {
			return 0
		}
		count = len(in.Fields)
	}
	return count
}

// planRehash completes the change of a state whose bolt is grouped by values of a class. A state that could not be rescaled stays as it is.
func (r *run) planRehash(ctx context.Context, c *change, class, part string) error {
	c.Rehashed = true
	c.hasStray = true
	c.fill = func(ctx context.Context, to *newStates) (uint64, error) { return r.copyStates(ctx, c, to) }
	if r.old.inUse || strings.HasPrefix(part, "window") || !fieldstate.OfLibrary(c.def.Encoder) {
		return nil
	}
	s := &scattered{
		class: class, fields: groupedFields(routing.Parse(c.routing)), tasks: c.To, isTrident: c.def.Encoder == fieldstate.TridentEncoder,
		seed: maphash.MakeSeed(), holders: map[uint64]int{},
	}
	if c.def.Encoder == fieldstate.Encoder {
		s.skipped = 1
	}
	clocks, records, err := r.noteKeys(ctx, c, s)
	if _, stays := errors.AsType[indivisibleError](err); stays {
		return nil
	} else if err != nil {
		return err
	}
	c.hasStray = s.hasStray
	c.fill = r.divide(c, clocks, records, func() placement { return s.place })
	return nil
}

func (r *run) noteKeys(ctx context.Context, c *change, s *scattered) (clocks, *records, error) {
	k, err := r.old.readClocks(ctx, c)
	if err != nil {
		return k, nil, err
	}
	records, err := r.old.readRecords(ctx, c, k)
	if err != nil {
		return k, nil, err
	}
	return k, records, r.old.each(ctx, c, func(_ context.Context, task int, read reading) error {
		note := func(key, _ []byte) error {
			s.note(task, key)
			return nil
		}
		prepared, err := k.carry(task, records.carry(task, read))(note)
		if err != nil || prepared == nil {
			return err
		}
		return stateapi.Operations(prepared, func(_ byte, key, _ []byte) error { return note(key, nil) })
	})
}
