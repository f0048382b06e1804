// SPDX-License-Identifier: Apache-2.0

package parquet

// This file writes Parquet files.

import (
	"bufio"
	"fmt"
	"io"
	"reflect"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// A row group ends at about groupRows rows or groupBytes bytes, which bounds a task's memory. The library gets batchRows rows at a time.
const (
	groupRows  = 1 << 20
	groupBytes = 64 << 20
	batchRows  = 256
)

// Format returns the format of files whose rows are structs of type T. Its pages are compressed with Snappy.
func Format[T any]() files.FileFormat[T] { return format[T]{}.WithCalendars(nil) }

type format[T any] struct {
	layout *layout
	err    error
}

// WithCalendars returns the format for a sink behind calendar windows. Sinks look for this method.
func (format[T]) WithCalendars(calendars gotype.Calendars) files.FileFormat[T] {
	l, err := layoutOf(gotype.For[T](), calendars...)
	return format[T]{layout: l, err: err}
}

func (f format[T]) Describe() (extension string, err error) {
	if f.err != nil {
		return "", f.err
	}
	return ".parquet", nil
}

func (f format[T]) Begin(out *bufio.Writer) (files.Encoder[T], error) {
	if f.err != nil {
		return nil, f.err
	}
	return encoder[T]{f.layout.begin(out)}, nil
}

type encoder[T any] struct{ file *file }

func (e encoder[T]) Write(values []T) error { return e.file.write(reflect.ValueOf(values)) }

func (e encoder[T]) End() error { return e.file.writer.Close() }

// file is a file that is being written.
type file struct {
	layout *layout
	writer *parquet.Writer //nolint:staticcheck // GenericWriter needs a Go type, and the rows here are already values.
	batch  batch
	// flushed is the size of the file at the start of the row group, and rows is the number of rows since then.
	flushed int64
	rows    int
}

func (l *layout) begin(out io.Writer) *file {
	// The library's own default for strings is an encoding that the vectorized readers of Spark and Iceberg have long refused.
	writer := parquet.NewWriter(out, l.schema, parquet.Compression(&parquet.Snappy), parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain))
	return &file{layout: l, writer: writer, batch: make(batch, l.root.end)}
}

// write adds a slice of records.
func (f *file) write(records reflect.Value) error {
	count := records.Len()
	for i := range count {
		record := records.Index(i)
		if err := f.layout.root.write(f.batch, record, levels{}); err != nil {
			return dataflow.Halt(fmt.Errorf("write the record %.1000s as Parquet: %w", fmt.Sprintf("%+v", record), err))
		}
		f.rows++
		if (i+1)%batchRows == 0 || i+1 == count {
			if err := f.pass(); err != nil {
				return err
			}
		}
	}
	return nil
}

// pass gives the batch to the library, which copies its values.
func (f *file) pass() error {
	for i, column := range f.writer.ColumnWriters() {
		if _, err := column.WriteRowValues(f.batch[i]); err != nil {
			return err
		}
		clear(f.batch[i])
		f.batch[i] = f.batch[i][:0]
	}
	if f.rows < groupRows && f.writer.Size()-f.flushed < groupBytes {
		return nil
	}
	err := f.writer.Flush()
	f.flushed = f.writer.Size()
	f.rows = 0
	return err
}
