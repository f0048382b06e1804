// SPDX-License-Identifier: Apache-2.0

package parquet

// This file writes Parquet files.

import (
	"bufio"
	"fmt"
	"reflect"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow/files"
)

// A row group ends at groupRows rows or about groupBytes bytes, which bounds a task's memory.
const groupRows, groupBytes = 1 << 20, 64 << 20

// Format returns the format of files whose rows are structs of type T. Its pages are compressed with Snappy.
func Format[T any]() files.FileFormat[T] { return format[T]{} }

type format[T any] struct{}

func (format[T]) Describe() (extension string, err error) {
	t := reflect.TypeFor[T]()
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v cannot be written as Parquet: %v", t, cause)
		}
	}()
	if t.Kind() != reflect.Struct {
		return "", fmt.Errorf("the rows of a Parquet file must be structs, and not %v", t)
	}
	if err := checkFields(t, map[reflect.Type]bool{}); err != nil {
		return "", fmt.Errorf("%v cannot be written as Parquet: %w", t, err)
	}
	parquet.SchemaOf(new(T))
	return ".parquet", nil
}

// checkFields refuses what the library would leave out in silence, or would follow forever.
func checkFields(t reflect.Type, enclosing map[reflect.Type]bool) error {
	if enclosing[t] {
		return fmt.Errorf("%v contains itself", t)
	}
	enclosing[t] = true
	defer delete(enclosing, t)
	switch kind := t.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map:
		return checkFields(t.Elem(), enclosing)
	case kind != reflect.Struct || t == reflect.TypeFor[time.Time]():
		return nil
	}
	for field := range t.Fields() {
		if field.Tag.Get("parquet") == "-" {
			continue
		}
		if !field.IsExported() && !field.Anonymous {
			return fmt.Errorf("the field %s is not exported; the tag `parquet:\"-\"` leaves it out", field.Name)
		}
		if err := checkFields(field.Type, enclosing); err != nil {
			return err
		}
	}
	return nil
}

func (format[T]) Begin(out *bufio.Writer) (files.Encoder[T], error) {
	return &encoder[T]{writer: parquet.NewGenericWriter[T](out, parquet.Compression(&parquet.Snappy), parquet.MaxRowsPerRowGroup(groupRows))}, nil
}

type encoder[T any] struct {
	writer *parquet.GenericWriter[T]
	// flushed is the size of the file at the start of the row group.
	flushed int64
}

func (e *encoder[T]) Write(values []T) error {
	if _, err := e.writer.Write(values); err != nil || e.writer.Size()-e.flushed < groupBytes {
		return err
	}
	err := e.writer.Flush()
	e.flushed = e.writer.Size()
	return err
}

func (e *encoder[T]) End() error { return e.writer.Close() }
