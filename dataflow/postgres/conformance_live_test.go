// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

// This file runs the conformance suite. Each generated type gets a table with the natural column for each field, and SQL reads it.

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestConformance(t *testing.T) {
	d := start(t, "ALTER ROLE ann SET timezone = UTC")
	conn, user, err := d.address.connect(t.Context())
	testbed.Must(t, err)
	defer func() { testbed.Must(t, conn.Close(t.Context())) }()
	w := &writer[struct{}]{ctx: t.Context(), conn: conn, user: user}
	conformtest.Run(t, conformtest.Connector{
		Tag: "json", TimeUnit: time.Microsecond, DurationUnit: time.Microsecond, Divisor: 5,
		Carry: func(t *testing.T, cases []*conformtest.Case) {
			t.Helper()
			for i, c := range cases {
				testbed.Must(t, w.run("BEGIN"))
				carry(t, w, c, i%3)
				testbed.Must(t, w.run("ROLLBACK"))
			}
		},
	})
}

// carry writes by COPY, by an upsert, or one record at a time, for the routes 0 to 2.
func carry(t *testing.T, w *writer[struct{}], c *conformtest.Case, route int) {
	t.Helper()
	var columns []string
	for _, f := range c.Shape.Fields {
		columns = append(columns, quote(columnName(c.Shape, f))+" "+naturalType(f.Shape))
	}
	testbed.Must(t, w.run("CREATE TABLE t ("+strings.Join(columns, ", ")+", PRIMARY KEY (serial))"))
	w.sink = sinkOf[struct{}](gotype.Of(c.Shape.Type), Server{URL: "postgres://db"}, "t", [][]string{nil, {"serial"}, nil}[route])
	to := &w.sink.target
	c.Refusal = w.sink.err
	if c.Refusal == nil {
		c.Refusal = w.matchColumns(to, zap.NewNop())
	}
	if c.Refusal != nil {
		return
	}
	testbed.Must(t, w.chooseRoute(to))
	for _, r := range c.Records {
		w.staged = false
		testbed.Must(t, w.run("SAVEPOINT record"))
		line, err := w.encoder.appendRow(nil, r.Value)
		if err == nil && route == 2 {
			err = w.sendSingly(to, line)
		} else if err == nil {
			err = w.send(to, line)
		}
		r.Err = err
		if err == nil {
			row, err := w.query("SELECT to_jsonb(t) FROM t")
			testbed.Must(t, err)
			r.Saw("SQL", rowFromSQL(t, c.Shape, row[0]))
		}
		testbed.Must(t, w.run("ROLLBACK TO record"))
	}
}

func columnName(record *conformtest.Shape, f conformtest.Field) string {
	return cmp.Or(record.Type.FieldByIndex(f.Index).Tag.Get("json"), strings.ToLower(f.Name))
}

// naturalType returns jsonb for what no array of scalars can hold.
func naturalType(s *conformtest.Shape) string {
	suffix := ""
	for ; s.Kind == conformtest.Nullable || s.Kind == conformtest.List; s = s.Elem {
		if s.Kind == conformtest.List {
			suffix = "[]"
			if s.Elem.Kind == conformtest.Nullable && s.Elem.Elem.Kind == conformtest.List {
				return "jsonb"
			}
		}
	}
	if s.Type.Kind() == reflect.Float32 {
		return "real" + suffix
	}
	name, isScalar := map[conformtest.Kind]string{
		conformtest.Bool: "boolean", conformtest.Int: "bigint", conformtest.Uint: "numeric", conformtest.Float: "float8", conformtest.String: "text",
		conformtest.Bytes: "bytea", conformtest.UUID: "uuid", conformtest.Text: "text", conformtest.Time: "timestamptz",
		conformtest.Duration: "interval", conformtest.Decimal: "numeric", conformtest.BigInt: "numeric",
	}[s.Kind]
	if !isScalar {
		return "jsonb"
	}
	return name + suffix
}

func rowFromSQL(t *testing.T, record *conformtest.Shape, text []byte) map[string]any {
	t.Helper()
	var row map[string]any
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.UseNumber()
	testbed.Must(t, decoder.Decode(&row))
	for _, f := range record.Fields {
		name := columnName(record, f)
		row[name] = fromSQL(row[name], strings.TrimSuffix(naturalType(f.Shape), "[]"))
	}
	return row
}

// fromSQL converts what to_jsonb has made of a column to the values of the suite.
func fromSQL(value any, columnType string) any {
	switch value := value.(type) {
	case []any:
		for i := range value {
			value[i] = fromSQL(value[i], columnType)
		}
	case map[string]any:
		for key := range value {
			value[key] = fromSQL(value[key], columnType)
		}
	case json.Number:
		number, _ := new(big.Rat).SetString(string(value))
		return number
	case string:
		switch columnType {
		case "bytea":
			data, _ := hex.DecodeString(value[2:])
			return data
		case "interval":
			parts := strings.Split(value, ":")
			length, _ := time.ParseDuration(fmt.Sprintf("%sh%sm%ss", parts[0], parts[1], parts[2]))
			return length
		}
	}
	return value
}
