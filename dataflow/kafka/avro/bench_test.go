// SPDX-License-Identifier: Apache-2.0

package avro

// This file measures the format beside the library, to which release f870b8cf left its work.

import (
	"testing"
	"time"
	"unsafe"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

type (
	view struct {
		User, Page, Kind string
		Count            int64
		Price            float64
		At               time.Time
		Note             *string
	}
	order struct {
		ID     int64
		Home   address
		First  *view
		Views  []view
		Tags   []string
		Labels map[string]string
	}
)

func BenchmarkRecords(b *testing.B) {
	v := view{"user-123456", "/shoes/red/42", "view", 123456, 19.99, time.UnixMilli(1_774_825_200_001), new("gift")}
	b.Run("flat", func(b *testing.B) { measure(b, v) })
	b.Run("nested", func(b *testing.B) {
		measure(b, order{7, address{"Berlin"}, &v, []view{v, v, v}, []string{"new", "urgent"}, map[string]string{"shop": "north"}})
	})
}

func measure[T any](b *testing.B, value T) {
	b.Helper()
	old := avro.MustSchemaFor[T]()
	e, err := newEncoder(gotype.For[T](), "", nil, newWriters(nil, true))
	if err != nil {
		b.Fatal(err)
	}
	decode, err := decoder[T](e.text, nil, options{})
	if err != nil {
		b.Fatal(err)
	}
	data := []byte(writeAs("", value))
	buffer := make([]byte, 0, len(data))
	m := new(schemas.Memory)
	skip := []avro.Opt{avro.SkipUnknown()}
	var zero, got T
	run := func(name string, step func() ([]byte, error)) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				got = zero
				if _, err := step(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	run("encode/gust", func() ([]byte, error) { return e.append(buffer, unsafe.Pointer(&value)) })
	run("encode/library", func() ([]byte, error) { return old.AppendEncode(buffer, &value) })
	run("decode/gust", func() ([]byte, error) { return nil, decode(data, &got, m) })
	run("decode/library", func() ([]byte, error) { return old.Decode(data, &got, skip...) })
}
