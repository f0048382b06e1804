// SPDX-License-Identifier: Apache-2.0

package parquet

// This file writes many records, in batches and pages, and measures that beside the library, to which release f870b8cf left the work.

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/parquet-go/parquet-go"
)

type (
	view struct {
		User, Page string
		Count      int64
		Price      float64
		Paid       bool
		At         time.Time `parquet:",timestamp(microsecond)"`
	}
	order struct {
		ID    int32
		Note  *string
		Shop  string `parquet:",optional"`
		First view
		Tags  []string `parquet:",list"`
		Views []view   `parquet:",list"`
	}
)

func randomView(r *rand.Rand) view {
	at := time.UnixMicro(1_774_825_200e6 + r.Int64N(1e9))
	return view{fmt.Sprint("user-", r.IntN(1e6)), fmt.Sprint("/shoes/", r.IntN(100)), r.Int64N(1000), float64(r.IntN(1e4)) / 100, r.IntN(2) == 0, at}
}

func randomOrder(r *rand.Rand) order {
	o := order{ID: r.Int32(), Shop: "north"[:r.IntN(3)], First: randomView(r), Tags: []string{"new", "", "urgent"}[:r.IntN(4)], Views: many(r.IntN(3), randomView)}
	if r.IntN(2) == 0 {
		o.Note = new("gift")
	}
	return o
}

func many[T any](count int, random func(*rand.Rand) T) []T {
	r := rand.New(rand.NewPCG(1, uint64(count)))
	rows := make([]T, count)
	for i := range rows {
		rows[i] = random(r)
	}
	return rows
}

func writeInBatches[T any](to io.Writer, rows []T, size int) error {
	out := bufio.NewWriterSize(to, 64<<10)
	e, err := Format[T]().Begin(out)
	for batch := range slices.Chunk(rows, size) {
		if err == nil {
			err = e.Write(batch)
		}
	}
	if err == nil {
		err = e.End()
	}
	if err != nil {
		return err
	}
	return out.Flush()
}

func TestManyRecords(t *testing.T) {
	type row struct {
		order
		Hashes map[[1]byte][2]byte
	}
	rows := many(3000, func(r *rand.Rand) row {
		o := randomOrder(r)
		o.First.Page = strings.Repeat("a", r.IntN(400)) // Its column takes several pages.
		return row{o, map[[1]byte][2]byte{{1}: {byte(r.Int())}, {2}: {3, 4}}}
	})
	var contents bytes.Buffer
	if err := writeInBatches(&contents, rows, batchRows+45); err != nil {
		t.Fatal(err)
	}
	got, err := parquet.Read[row](bytes.NewReader(contents.Bytes()), int64(contents.Len()))
	if err != nil || len(got) != len(rows) {
		t.Fatal(len(got), err)
	}
	for i := 0; i < len(rows); i += 7 {
		if diff := cmp.Diff(rows[i], got[i], cmp.AllowUnexported(row{}), cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("row %d: %s", i, diff)
		}
	}
	rows[700].Tags = []string{"a", "\xff"}
	if err := writeInBatches(io.Discard, rows, len(rows)); !strings.Contains(fmt.Sprint(err), fmt.Sprint("ID:", rows[700].ID)) {
		t.Errorf("the error names another record: %v", err)
	}
}

func TestAnEmbeddedTextDoesNotStandForItsStruct(t *testing.T) {
	type peer struct {
		netip.Addr
		Port int32
	}
	var contents bytes.Buffer
	if err := writeInBatches(&contents, []struct{ Peer peer }{{peer{netip.IPv6Loopback(), 443}}}, 1); err != nil {
		t.Fatal(err)
	}
	if got := dump(t, contents.Bytes()); !strings.Contains(got, "V:::1") || !strings.Contains(got, "V:443") {
		t.Error(got)
	}
}

func BenchmarkWrite(b *testing.B) {
	b.Run("flat", func(b *testing.B) { measure(b, many(50_000, randomView)) })
	b.Run("nested", func(b *testing.B) { measure(b, many(20_000, randomOrder)) })
}

func measure[T any](b *testing.B, rows []T) {
	b.Helper()
	const size = 512
	var own, library bytes.Buffer
	if err := errors.Join(writeInBatches(&own, rows, size), parquet.Write(&library, rows, parquet.Compression(&parquet.Snappy))); err != nil {
		b.Fatal(err)
	}
	b.Run("gust", func(b *testing.B) {
		for b.Loop() {
			if err := writeInBatches(io.Discard, rows, size); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(own.Len())/float64(library.Len()), "size/library")
	})
	b.Run("library", func(b *testing.B) {
		for b.Loop() {
			w := parquet.NewGenericWriter[T](bufio.NewWriterSize(io.Discard, 64<<10), parquet.Compression(&parquet.Snappy))
			for batch := range slices.Chunk(rows, size) {
				if _, err := w.Write(batch); err != nil {
					b.Fatal(err)
				}
			}
			if err := w.Close(); err != nil {
				b.Fatal(err)
			}
		}
	})
}
