// SPDX-License-Identifier: Apache-2.0

// This file merges the records that the Java library stores beside the entries of each task.

package rescale

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
)

// indivisibleError says that the content of a state cannot be divided, so that another attempt would fail too.
type indivisibleError struct{ error }

// indivisible marks an error as an indivisibleError, and leaves nil as it is.
func indivisible(err error) error {
	if err == nil {
		return nil
	}
	return indivisibleError{err}
}

// records collects the records of a component's old tasks. It is safe for concurrent use. A nil one is for states without records.
type records struct {
	encoder string
	// expiring is set if values end with a deadline.
	expiring bool
	// fields is the catalog of all new tasks. numbers has the new number of each map of each old task. Only field state has them.
	fields  []fieldstate.Field
	numbers []map[byte]byte

	mu       sync.Mutex                 // guards lines and fixtures
	lines    map[string]map[string]bool // those of each new record, by its key
	fixtures map[string][]byte          // the records of objects from prepare, by their keys
}

// readRecords reads the catalogs, which must be known before any entry can be renumbered.
func (o *oldStates) readRecords(ctx context.Context, c *change, k clocks) (r *records, err error) {
	if fieldstate.OfLibrary(c.def.Encoder) {
		r = &records{encoder: c.def.Encoder, expiring: k.next.Phase != statettl.Off, lines: map[string]map[string]bool{}}
	}
	if c.def.Encoder != fieldstate.Encoder {
		return r, nil
	}
	catalogs := make([][]byte, c.From)
	err = o.each(ctx, c, func(_ context.Context, task int, read reading) error {
		_, err := read(func(key, value []byte) error {
			if string(key) != fieldstate.CatalogKey {
				return nil
			}
			catalogs[task] = slices.Clone(value)
			return errEnough
		})
		if errors.Is(err, errEnough) {
			return nil
		}
		return err
	})
	for task := 0; task < len(catalogs) && err == nil; task++ {
		if err = r.addCatalog(catalogs[task]); err != nil {
			err = indivisible(fmt.Errorf("task %d: %w", task, err))
		}
	}
	return r, err
}

// addCatalog merges the catalog of the next old task.
func (r *records) addCatalog(catalog []byte) error {
	fields, err := fieldstate.ParseCatalog(catalog)
	numbers := map[byte]byte{}
	for _, f := range fields {
		i := slices.IndexFunc(r.fields, func(known fieldstate.Field) bool { return known.Path == f.Path })
		switch {
		case f.Map == 0:
			return fmt.Errorf("the field %.200s is kept as a %.500s. A snapshot belongs to its task, and cannot be divided by key; "+
				"keep the bolt's number of tasks, and change its executors or workers with storm rebalance", f.Path, f.How)
		case i >= 0 && r.fields[i].TypeArguments != f.TypeArguments:
			return fmt.Errorf("the field %.200s has the type arguments %.200q, and %.200q in another task; let all tasks run once with the same JAR",
				f.Path, f.TypeArguments, r.fields[i].TypeArguments)
		case i < 0 && len(r.fields) == fieldstate.MaxMap:
			return fmt.Errorf("the tasks have more than %d different maps", fieldstate.MaxMap)
		case i < 0:
			i, r.fields = len(r.fields), append(r.fields, f)
			r.fields[i].Map = byte(i + 1)
		}
		numbers[f.Map] = r.fields[i].Map
	}
	r.numbers = append(r.numbers, numbers)
	return err
}

// catalog returns the fields of the new tasks, in the order of their maps' numbers.
func (r *records) catalog() []fieldstate.Field {
	if r == nil {
		return nil
	}
	return r.fields
}

// carry wraps the reading of an old task, so that it has no records and its maps have their new numbers.
func (r *records) carry(task int, read reading) reading {
	if r == nil {
		return read
	}
	var renumbered []byte
	filter := func(key, value []byte, yield func(key, value []byte) error) error {
		switch {
		case fieldstate.IsRecord(key):
			return indivisible(r.collect(task, string(key), value))
		case r.numbers == nil:
			return yield(key, value)
		case len(key) == 0 || r.numbers[task][key[0]] == 0:
			return indivisible(fmt.Errorf("the key %s of task %d belongs to none of its stored fields", show(key), task))
		}
		renumbered = append(append(renumbered[:0], r.numbers[task][key[0]]), key[1:]...)
		return yield(renumbered, value)
	}
	return func(yield func(key, value []byte) error) ([]byte, error) {
		prepared, err := read(func(key, value []byte) error { return filter(key, value, yield) })
		if err != nil || prepared == nil {
			return nil, err
		}
		var batch stateapi.Batch
		err = stateapi.Operations(prepared, func(op byte, key, value []byte) error {
			return filter(key, value, func(key, value []byte) error {
				if op == stateapi.OpDelete {
					batch.Delete(key)
				} else {
					batch.Put(key, value)
				}
				return nil
			})
		})
		return batch.Bytes(), err
	}
}

// collect merges a record. That of a prepared batch is included, so a new table of classes fits whether or not the batch is committed.
// The sizes of maps are dropped, because a task counts its entries if they are missing.
func (r *records) collect(task int, key string, value []byte) error {
	number, isTable := strings.CutPrefix(key, fieldstate.ClassesPrefix)
	switch ofFields := r.encoder == fieldstate.Encoder; {
	case ofFields && (key == fieldstate.CatalogKey || strings.HasPrefix(key, fieldstate.SizePrefix)):
		return nil
	case ofFields && isTable && len(number) == 1:
		next, exists := r.numbers[task][number[0]]
		if !exists {
			return nil // A former snapshot has left its table behind.
		}
		key = fieldstate.ClassesKey(next)
	case ofFields && strings.HasPrefix(key, fieldstate.KeyFormsPrefix):
		return fmt.Errorf("task %d has a map whose keys are very long or are objects of the topology's classes, so their new tasks are not known", task)
	case ofFields && strings.HasPrefix(key, fieldstate.FixturePrefix):
		r.keepFixture(key, value)
		return nil
	case strings.HasPrefix(key, fieldstate.SharedPrefix):
		return fmt.Errorf("several values of task %d share an object, and would get separate copies of it on different tasks; "+
			"keep the bolt's number of tasks, and change its executors or workers with storm rebalance", task)
	case key == fieldstate.ClassesKey(0):
	case r.encoder == fieldstate.TridentEncoder &&
		slices.Contains([]string{fieldstate.FingerprintKey, fieldstate.LastBatchKey, fieldstate.RemovalsKey, fieldstate.LastSharingKey}, key):
	default:
		return fmt.Errorf("task %d has the record %.20x, which this release cannot divide", task, key)
	}
	if r.expiring {
		value = value[:max(len(value)-statettl.Size, 0)]
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for line := range strings.Lines(string(value)) {
		if r.lines[key] == nil {
			r.lines[key] = map[string]bool{}
		}
		r.lines[key][line] = true
	}
	return nil
}

// keepFixture keeps one task's record of an object from prepare. Any is as good as another, because each has its own table of classes.
func (r *records) keepFixture(key string, value []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fixtures == nil {
		r.fixtures = map[string][]byte{}
	}
	r.fixtures[key] = slices.Clone(value)
}

// finish gives every new task the merged records. All old tasks must have been read.
func (r *records) finish(ctx context.Context, to *newStates) error {
	if r == nil {
		return nil
	}
	// Each of these records may be as large as a value can be, so it gets a batch of its own.
	for key, value := range r.fixtures {
		var single stateapi.Batch
		single.Put([]byte(key), value)
		if err := to.sendToAll(ctx, single.Bytes()); err != nil {
			return err
		}
	}
	var batch stateapi.Batch
	if r.fields != nil {
		batch.Put([]byte(fieldstate.CatalogKey), fieldstate.FormatCatalog(r.fields))
	}
	for key, lines := range r.lines {
		text := []byte(strings.Join(slices.Sorted(maps.Keys(lines)), ""))
		if r.expiring {
			text = statettl.Append(text, math.MaxUint32*1000) // The last deadline, which never passes.
		}
		batch.Put([]byte(key), text)
	}
	return to.sendToAll(ctx, batch.Bytes())
}
