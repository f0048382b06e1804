// SPDX-License-Identifier: Apache-2.0

package parquet

// This file passes a batch of records to the library column by column. Each part of the layout turns the cells of its values into those of
// its own parts, until there is one for each value of a column.

import (
	"cmp"
	"slices"
	"unsafe"

	"github.com/parquet-go/parquet-go"
)

// cell is a value with its levels, in the terms of Parquet's specification. value is nil if it is missing, or if something around it is.
type cell struct {
	value                  unsafe.Pointer
	repetition, definition uint8
}

// write adds the values that lie at an offset from those of the cells.
type write func(b *batch, cells []cell, offset uintptr) error

// batch has the memory that the parts use again for each batch of a file.
type batch struct {
	// columns is nil if the values are only checked. err is the first error of the library.
	columns []*parquet.ColumnWriter
	err     error
	values  []parquet.Value
	// derived has the cells of each part that derives some.
	derived [][]cell
}

// room returns memory for the values of one column.
func (b *batch) room(count int) []parquet.Value {
	b.values = slices.Grow(b.values[:0], count)
	return b.values[:count]
}

// pass gives the library a value for each cell, which it copies. Those of missing cells may be anything.
func (b *batch) pass(column int, values []parquet.Value, cells []cell) {
	for i, c := range cells {
		switch {
		case c.value == nil:
			values[i] = parquet.NullValue().Level(int(c.repetition), int(c.definition), column)
		case c.definition > 0: // The library ignores the levels of a required column.
			values[i] = values[i].Level(int(c.repetition), int(c.definition), column)
		}
	}
	if b.columns != nil {
		_, err := b.columns[column].WriteRowValues(values)
		b.err = cmp.Or(b.err, err)
	}
}

// deriving returns a part that passes to inner the cells which derive appends for each value.
func (b *builder) deriving(inner part, derive func(dst []cell, c cell) []cell) part {
	index := b.derived
	b.derived++
	return part{inner.node, func(b *batch, cells []cell, offset uintptr) error {
		derived := b.derived[index][:0]
		for _, c := range cells {
			if c.value == nil {
				derived = append(derived, c)
				continue
			}
			c.value = unsafe.Add(c.value, offset)
			derived = derive(derived, c)
		}
		b.derived[index] = derived
		return inner.write(b, derived, 0)
	}}
}
