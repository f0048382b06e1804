// SPDX-License-Identifier: Apache-2.0

package postgres

// This file turns records into lines in the text format of COPY, which the server can parse for a column of any type.

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

var errNullKey = errors.New("it is null, so the upsert would add another row for the key; give it a value, or declare the key as UNIQUE NULLS NOT DISTINCT")

// columnsOf returns the fields of the records, with the names of their columns.
func columnsOf(t *gotype.Type) ([]gotype.Field, error) {
	if t.Kind != gotype.Struct {
		return nil, fmt.Errorf("the records must be structs, and not %v", t.Go)
	}
	fields := t.Fields(gotype.Rules{Tags: []string{"db", "json"}, Inline: isInlined})
	if len(fields) == 0 {
		return nil, fmt.Errorf("%v has no exported fields", t.Go)
	}
	boundary := regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z]{2})`)
	for i := range fields {
		f := &fields[i]
		if !f.Named {
			f.Name = strings.ToLower(boundary.ReplaceAllString(f.GoName, "$1${3}_$2$4"))
		}
		if plain := f.Type.Plain(); plain.Kind == gotype.Unsupported && plain.Writes == (gotype.Methods{}) {
			return nil, f.Refuse(fmt.Errorf(`no column can hold a %v; leave it out with the tag db:"-"`, plain.Go))
		}
	}
	return fields, gotype.Unique(fields)
}

// isInlined reports whether the fields of a field are columns. An embedded pointer is one column, and so is an opaque value such as netip.Addr.
func isInlined(f gotype.Field) bool {
	isOpaque := f.Type.Opaque && f.Type.Writes != gotype.Methods{}
	return f.Promotes() && f.Type.Go.Kind() == reflect.Struct && !isOpaque
}

// checkVisible returns an error if the value of a Result would always be {}, or if a part of an upsert's key would be left out.
func checkVisible(fields []gotype.Field, types []columnType, key []string) error {
	for i, f := range fields {
		var err error
		if slices.Contains(key, f.Name) {
			err = cmp.Or(f.Type.CheckVisible(), f.Type.CheckKey())
		} else if f.Outcome {
			err = f.Type.CheckVisible()
		}
		if err != nil && types[i].isJSON() {
			return f.Refuse(err)
		}
	}
	return nil
}

// column encodes one field.
type column struct {
	gotype.Field

	text appender
	// required says that the column is part of an upsert's key, and that the table regards two nulls as different keys.
	required bool
	// harmless says that no text of the field needs escapes.
	harmless bool
}

// rowEncoder encodes the records of one writer.
type rowEncoder struct {
	columns []column
	buffer  []byte
}

func newRowEncoder(fields []gotype.Field, types []columnType, required []string, calendars gotype.Calendars, log *zap.Logger) (*rowEncoder, error) {
	e := new(rowEncoder)
	library := pgtype.NewMap()
	for i, f := range fields {
		p := planner{library: library, calendars: calendars, rounds: func(text []byte) {
			log.Warn("a column rounds the values that it receives; give it a more precise type, or round them in the job",
				zap.String("column", f.Name), zap.ByteString("value", text))
		}}
		text, err := p.appenderFor(f.Type, types[i])
		if err != nil {
			return nil, f.Refuse(err)
		}
		harmless := slices.Contains([]gotype.Kind{gotype.Bool, gotype.Int, gotype.Uint, gotype.Float}, f.Type.Kind) && !f.Type.Writes.SQL ||
			f.Type.Kind == gotype.Time && types[i].oid == pgtype.TimestamptzOID
		e.columns = append(e.columns, column{Field: f, text: text, required: slices.Contains(required, f.Name), harmless: harmless})
	}
	return e, nil
}

func (e *rowEncoder) appendRow(dst []byte, record reflect.Value) ([]byte, error) {
	for i := range e.columns {
		c := &e.columns[i]
		value, _ := c.Get(record) // No pointer is inlined.
		grown, isNull, err := c.text(dst, value)
		if isNull && c.required {
			err = errNullKey
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("encode the column %q of the record %.1000s: %w", c.Name, fmt.Sprintf("%+v", record), err)
		case isNull:
			grown = append(dst, null...) //nolint:gocritic // dst keeps its length, which is where the value begins.
		case !c.harmless && slices.ContainsFunc(grown[len(dst):], needsEscape):
			e.buffer = append(e.buffer[:0], grown[len(dst):]...)
			grown = appendEscaped(grown[:len(dst)], e.buffer)
		}
		dst = append(grown, '\t') //nolint:gocritic // grown extends dst
	}
	dst[len(dst)-1] = '\n'
	return dst, nil
}
