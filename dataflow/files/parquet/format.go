// SPDX-License-Identifier: Apache-2.0

package parquet

// This file writes Parquet files.

import (
	"bufio"
	"fmt"
	"reflect"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow"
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
	if _, err = (checker{}).checkOf(t, place{}); err == nil {
		err = checkNames(parquet.SchemaOf(new(T)))
	}
	if err != nil {
		return "", fmt.Errorf("%v cannot be written as Parquet: %w", t, err)
	}
	return ".parquet", nil
}

func checkNames(node parquet.Node) error {
	seen := map[string]bool{}
	for _, field := range node.Fields() {
		if seen[field.Name()] {
			return fmt.Errorf("two fields have the column name %q", field.Name())
		}
		seen[field.Name()] = true
		if err := checkNames(field); err != nil {
			return err
		}
	}
	return nil
}

func (format[T]) Begin(out *bufio.Writer) (files.Encoder[T], error) {
	check, err := checker{}.checkOf(reflect.TypeFor[T](), place{})
	if err != nil {
		return nil, err
	}
	return &encoder[T]{writer: parquet.NewGenericWriter[T](out, parquet.Compression(&parquet.Snappy), parquet.MaxRowsPerRowGroup(groupRows)), check: check}, nil
}

type encoder[T any] struct {
	writer *parquet.GenericWriter[T]
	check  check
	// flushed is the size of the file at the start of the row group.
	flushed int64
}

func (e *encoder[T]) Write(values []T) error {
	for i := 0; i < len(values) && e.check != nil; i++ {
		if err := e.check(reflect.ValueOf(&values[i]).Elem()); err != nil {
			return dataflow.Halt(fmt.Errorf("write the record %.1000s as Parquet: %w", fmt.Sprintf("%+v", values[i]), err))
		}
	}
	if _, err := e.writer.Write(values); err != nil || e.writer.Size()-e.flushed < groupBytes {
		return err
	}
	err := e.writer.Flush()
	e.flushed = e.writer.Size()
	return err
}

func (e *encoder[T]) End() error { return e.writer.Close() }
