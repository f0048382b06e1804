// SPDX-License-Identifier: Apache-2.0

// This file has the table and its descriptor.

package table

import (
	"errors"
	"fmt"
	"math/bits"
	"runtime/debug"
	"sync/atomic"
	"unsafe"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// MaxValue is the maximum length of a value, in bytes.
const MaxValue = 64 << 20

// Errors that the caller of a Reader must handle.
var (
	ErrRetired = arena.ErrRetired // open the namespace again
	ErrBusy    = errors.New("state changed all the time while it was read")
)

// Options configures a table.
type Options struct {
	Compress int // values of at least this many bytes are deflated if that saves space; 0 disables it
}

// Table is the writer's handle on one namespace. It is not safe for concurrent use, but different tables of one
// arena can be used in parallel.
type Table struct {
	arena    *arena.Arena
	id       uint64 // of the namespace
	words    *descriptor
	offset   uint64 // of the descriptor
	options  Options
	inflater *inflater
	hints    hints
	front    front
	// stillSparse has the directory entries of the segments that shrink could not make compact.
	stillSparse map[uint64]bool
}

// descriptor is a namespace's descriptor in shared memory.
type descriptor [arena.DescriptorSize / 8]atomic.Uint64

// Indexes of a descriptor's words.
const (
	wordDirectory = iota
	wordID
	wordApplied
	wordEntries
	wordSession
	wordBytes
	wordPosition
	wordShards // low half: log2 of the shard count; high half: upper bound on the number of long values
)

// Stats describes the size of a table.
type Stats struct {
	Entries uint64
	Bytes   uint64 // size in the arena
}

// New makes an empty table for the namespace with this id, which is random and not 0.
func New(a *arena.Arena, id uint64, shards int, options *Options) (*Table, error) {
	t, err := NewHidden(a, id, shards, options)
	if err != nil {
		return nil, err
	}
	t.Show()
	return t, nil
}

// NewHidden is like New, but the table cannot be found until Show, so that it can be filled first. A reader
// that still has the descriptor from an earlier table of this namespace would otherwise miss keys, and a
// process that adopts the arena would take a partial table for complete.
func NewHidden(a *arena.Arena, id uint64, shards int, options *Options) (t *Table, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	if id == 0 || shards <= 0 || shards&(shards-1) != 0 {
		return nil, fmt.Errorf("table %x with %d shards, which must be a power of two", id, shards)
	}
	offset, err := a.NewDescriptor()
	if err != nil {
		return nil, fmt.Errorf("new table: %w", err)
	}
	t = newTable(a, offset, options)
	t.id = id
	t.words[wordShards].Store(uint64(bits.TrailingZeros(uint(shards))))
	return t, nil
}

// Show makes a table from NewHidden visible.
func (t *Table) Show() { t.save(wordID, t.id) }

func newTable(a *arena.Arena, offset uint64, options *Options) *Table {
	t := &Table{arena: a, words: (*descriptor)(unsafe.Pointer(a.Word(offset))), offset: offset}
	if options != nil {
		t.options = *options
	}
	return t
}

// load reads a word of the descriptor. It returns 0 if the access faults.
func (t *Table) load(word int) (value uint64) {
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	return t.words[word].Load()
}

// save writes a word of the descriptor. It ignores a fault, which the next Apply reports.
func (t *Table) save(word int, value uint64) {
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	t.words[word].Store(value)
}

// ID is the namespace's id.
func (t *Table) ID() uint64 { return t.id }

// Descriptor returns the offset in the arena at which readers find the table.
func (t *Table) Descriptor() uint64 { return t.offset }

// Shards is the number of shards.
func (t *Table) Shards() int { return 1 << (t.load(wordShards) & 31) }

// Applied returns the commit number up to which the table is complete.
func (t *Table) Applied() uint64 { return t.load(wordApplied) }

// SetApplied tells readers which commits are in the table.
func (t *Table) SetApplied(commit uint64) { t.save(wordApplied, commit) }

// Position is the journal position up to which the table is complete.
func (t *Table) Position() uint64 { return t.load(wordPosition) }

// SetPosition sets Position.
func (t *Table) SetPosition(position uint64) { t.save(wordPosition, position) }

// Session is the session that may write.
func (t *Table) Session() uint64 { return t.load(wordSession) }

// SetSession sets Session.
func (t *Table) SetSession(session uint64) { t.save(wordSession, session) }

// Stats returns the size of the table.
func (t *Table) Stats() Stats { return Stats{Entries: t.load(wordEntries), Bytes: t.load(wordBytes)} }

// count adds to a counter in the descriptor. It is not atomic, since only this process writes the counter.
func (t *Table) count(word, change int) { store(&t.words[word], t.words[word].Load()+uint64(change)) }

// long returns an upper bound on the number of values that are stored in runs.
func (t *Table) long() uint32 { return uint32(t.words[wordShards].Load() >> 32) }

func (t *Table) countLong(change int) { t.count(wordShards, change<<32) }

// size returns the bytes that a piece of the given length occupies in the arena.
func size(length uint64) int {
	if length <= arena.LargestCell {
		return int(length+63) &^ 63
	}
	return int(length+arena.Page-1) &^ (arena.Page - 1)
}

func (t *Table) take(length uint64) (uint64, error) {
	offset, err := t.arena.Alloc(length)
	if err == nil {
		t.count(wordBytes, size(length))
	}
	return offset, err
}

func (t *Table) give(offset, length uint64) {
	t.arena.Free(offset, length)
	t.count(wordBytes, -size(length))
}

// Get appends the value of key to dst.
func (t *Table) Get(dst, key []byte) (value []byte, found bool, err error) {
	hash := segment.Hash(key)
	t.hints.fetch(hash)
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	e := t.entry(hash)
	if e == 0 {
		return dst, false, nil
	}
	seg := t.segment(e)
	t.hints.learn(t.depth(), hash, seg)
	v, found := segment.Find(seg, hash, key)
	if !found {
		return dst, false, nil
	}
	if v.Flags == 0 {
		return append(dst, v.Bytes...), true, nil
	}
	dst, err = t.plain(dst, v)
	return dst, err == nil, err
}

// Prefetch asks the processor for the memory that a Get of key will read. It is worth calling a few keys ahead.
func (t *Table) Prefetch(key []byte) { t.hints.fetch(segment.Hash(key)) }

// View calls read with the value of key, if it exists. Unlike Get, it does not copy a long value. The value is valid only during the call.
func (t *Table) View(key []byte, read func(value []byte)) (err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	hash := segment.Hash(key)
	e := t.entry(hash)
	if e == 0 {
		return nil
	}
	v, found := segment.Find(t.segment(e), hash, key)
	if !found {
		return nil
	}
	var scratch []byte
	value, err := t.borrow(&scratch, v)
	if err == nil {
		read(value)
	}
	return err
}

// Put sets a key, without changing any journal position.
func (t *Table) Put(key, value []byte) (err error) {
	hash := segment.Hash(key)
	t.hints.fetch(hash)
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	c := change{t: t}
	defer c.close()
	return c.put(hash, key, value)
}

// Delete removes a key, without changing any journal position.
func (t *Table) Delete(key []byte) (err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	c := change{t: t}
	defer c.close()
	return c.delete(segment.Hash(key), key)
}

// Apply applies a batch. It stores the journal position in each segment that it changes, and in the table once
// the whole batch is applied. After an error, a part of the batch may have been applied. The table is still
// consistent, and the batch can be applied again.
func (t *Table) Apply(batch []byte, position uint64) (err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	if err := Check(batch); err != nil {
		return fmt.Errorf("apply batch: %w", err)
	}
	c := change{t: t, position: position}
	defer c.close()
	if err := c.apply(batch); err != nil {
		return fmt.Errorf("apply batch at %d: %w", position, err)
	}
	t.words[wordPosition].Store(position)
	return nil
}

// Check returns an error if a batch is malformed, or has a key or a value that is too large.
func Check(batch []byte) error {
	return stateapi.Operations(batch, func(_ byte, key, value []byte) error { return checkSizes(key, value) })
}

func checkSizes(key, value []byte) error {
	if len(key) > segment.MaxKey || len(value) > MaxValue {
		return fmt.Errorf("key of %d bytes, value of %d, at most %d and %d: %w",
			len(key), len(value), segment.MaxKey, MaxValue, stateapi.ErrTooLarge)
	}
	return nil
}
