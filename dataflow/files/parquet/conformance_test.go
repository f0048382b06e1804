// SPDX-License-Identifier: Apache-2.0

package parquet

// This file has pyarrow and DuckDB read generated records.

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/internal/testbed"
)

type kinds = []conformtest.Kind

// commonOptions has those whose columns all readers know.
func commonOptions() []conformtest.Option {
	integers := kinds{conformtest.Int, conformtest.Uint}
	times := kinds{conformtest.Time, conformtest.Int}
	simple := kinds{conformtest.Bool, conformtest.Int, conformtest.Float, conformtest.String, conformtest.Bytes, conformtest.Time}
	return []conformtest.Option{
		{Text: "optional", For: append(simple, conformtest.Map, conformtest.Struct), ZeroIsNull: true},
		{Text: "list,optional", For: append(simple, conformtest.Struct), OfList: true, ZeroIsNull: true},
		{Text: "dict", For: simple},
		{Text: "zstd,id(7)", For: simple},
		{Text: "delta", For: kinds{conformtest.Int, conformtest.Uint, conformtest.String, conformtest.Time}},
		{Text: "int(8)", For: integers, Limits: []int64{127, 128, -128, -129}},
		{Text: "int(64)", For: integers},
		{Text: "uint(32)", For: integers, Limits: []int64{-1, 1<<32 - 1, 1 << 32}},
		{Text: "uint(64)", For: integers},
		{Text: "decimal(2:4)", For: kinds{conformtest.Int, conformtest.Decimal, conformtest.BigInt}, Scale: 2, Limits: []int64{9999, 10000, -9999, -10000}},
		{Text: "decimal(3:38)", For: kinds{conformtest.Decimal, conformtest.BigInt}, Scale: 3},
		{Text: "date", For: times, Unit: conformtest.Day},
		{Text: "timestamp(microsecond)", For: times, Unit: time.Microsecond},
		{Text: "timestamp(microsecond:local)", For: kinds{conformtest.Time}, Unit: time.Microsecond},
		{Text: "timestamp", For: kinds{conformtest.Time}, Unit: time.Millisecond},
		{Text: "enum", For: kinds{conformtest.String}},
		{Text: "bytes", For: kinds{conformtest.String}},
	}
}

func TestConformance(t *testing.T) {
	testbed.Long(t)
	python := conformtest.Python(t)
	options := append(commonOptions(),
		conformtest.Option{Text: "split", For: kinds{conformtest.Float}},
		conformtest.Option{Text: "time", For: kinds{conformtest.Duration}},
		conformtest.Option{Text: "time(millisecond)", For: kinds{conformtest.Duration, conformtest.Int}, Unit: time.Millisecond},
		conformtest.Option{Text: "time(microsecond)", For: kinds{conformtest.Duration, conformtest.Int}, Unit: time.Microsecond},
		conformtest.Option{Text: "uuid", For: kinds{conformtest.String, conformtest.UUID}, Texts: []string{
			"123e4567-e89b-12d3-a456-426614174000", "00112233-4455-6677-8899-AABBCCDDEEFF", "", "sixteen letters.",
		}},
	)
	conformtest.Run(t, conformtest.Connector{Tag: "parquet", Options: options, Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
		readFiles(t, cases, python, "read_pyarrow", "read_duckdb")
	}})
}

// readFiles writes a file for each case, and has an oracle read it in each of the given ways.
func readFiles(t *testing.T, cases []*conformtest.Case, oracle conformtest.Oracle, actions ...string) {
	t.Helper()
	dir := t.TempDir()
	var written []*conformtest.Case
	var requests []conformtest.Request
	for i, c := range cases {
		var l *layout
		l, c.Refusal = layoutOf(gotype.Of(c.Shape.Type))
		if c.Refusal != nil {
			continue
		}
		accepted := reflect.Zero(reflect.SliceOf(c.Shape.Type))
		trial := l.begin(io.Discard)
		trial.batch.columns = nil
		for _, r := range c.Records {
			r.Err = trial.write(reflect.Append(reflect.Zero(accepted.Type()), r.Value))
			if r.Err == nil {
				accepted = reflect.Append(accepted, r.Value)
			}
		}
		path := filepath.Join(dir, fmt.Sprint(i, ".parquet"))
		writeFile(t, path, l, accepted)
		written = append(written, c)
		for _, action := range actions {
			requests = append(requests, conformtest.Request{"do": action, "paths": []string{path}})
		}
	}
	for i, answer := range oracle.Ask(t, requests) {
		written[i/len(actions)].Saw(actions[i%len(actions)], answer)
	}
}

func writeFile(t *testing.T, path string, l *layout, records reflect.Value) {
	t.Helper()
	var contents bytes.Buffer
	f := l.begin(&contents)
	err := f.write(records)
	if err == nil {
		err = f.writer.Close()
	}
	if err == nil {
		err = os.WriteFile(path, contents.Bytes(), 0o600)
	}
	if err != nil {
		t.Fatalf("%v: %v", records.Type(), err)
	}
}
