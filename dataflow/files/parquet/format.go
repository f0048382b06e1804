// SPDX-License-Identifier: Apache-2.0

package parquet

// This file writes Parquet files.

import (
	"bufio"
	"fmt"
	"io"
	"reflect"

	"github.com/klauspost/compress/s2"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"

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
	// records has the cells of the last batch.
	records []cell
	// flushed is the size of the file at the start of the row group, and rows is the number of rows since then.
	flushed int64
	rows    int
}

func (l *layout) begin(out io.Writer) *file {
	// The library's own default for strings is an encoding that the vectorized readers of Spark and Iceberg have long refused.
	writer := parquet.NewWriter(out, l.schema, parquet.Compression(fastSnappy{&parquet.Snappy}), parquet.WriteBufferSize(0),
		parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain))
	return &file{layout: l, writer: writer, batch: batch{columns: writer.ColumnWriters(), derived: make([][]cell, l.derived)}}
}

// fastSnappy compresses at the level of Snappy's own implementation. The library's higher one takes half of the time of writing a file.
type fastSnappy struct{ compress.Codec }

func (fastSnappy) Encode(dst, src []byte) ([]byte, error) {
	return s2.EncodeSnappy(dst[:cap(dst)], src), nil
}

// write adds a slice of records.
func (f *file) write(records reflect.Value) error {
	all := gotype.Run{First: records.UnsafePointer(), Stride: records.Type().Elem().Size(), Len: records.Len()}
	for first := 0; first < all.Len; first += batchRows {
		end := min(first+batchRows, all.Len)
		f.records = f.records[:0]
		for i := first; i < end; i++ {
			f.records = append(f.records, cell{value: all.At(i)})
		}
		if err := f.layout.root.write(&f.batch, f.records, 0); err != nil {
			return dataflow.Halt(f.blame(records.Slice(first, end), err))
		}
		if err := f.count(end - first); err != nil {
			return err
		}
	}
	return nil
}

// blame finds the record that has caused the error of a batch.
func (f *file) blame(records reflect.Value, cause error) error {
	trial := &batch{derived: f.batch.derived}
	for i, record := range f.records {
		if err := f.layout.root.write(trial, []cell{record}, 0); err != nil {
			return fmt.Errorf("write the record %.1000s as Parquet: %w", fmt.Sprintf("%+v", records.Index(i)), err)
		}
	}
	return fmt.Errorf("write a record as Parquet: %w", cause)
}

// count notes the rows of a batch, and ends the row group if that is full.
func (f *file) count(rows int) error {
	if f.batch.err != nil {
		return f.batch.err
	}
	f.rows += rows
	if f.rows < groupRows && f.writer.Size()-f.flushed < groupBytes {
		return nil
	}
	err := f.writer.Flush()
	f.flushed = f.writer.Size()
	f.rows = 0
	return err
}
