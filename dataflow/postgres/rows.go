// SPDX-License-Identifier: Apache-2.0

package postgres

// This file turns records into lines in the text format of COPY, which the server can parse for a column of any type.

import (
	"cmp"
	"database/sql/driver"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

var errNullKey = errors.New("it is null, so the upsert would add another row for the key; give it a value, or declare the key as UNIQUE NULLS NOT DISTINCT")

// column is a field of the records.
type column struct {
	name  string
	index []int
}

func columnsOf[T any]() (columns []column, err error) {
	t := reflect.TypeFor[T]()
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("the records must be structs, and not %v", t)
	}
	if columns = appendColumns(nil, t, nil); len(columns) == 0 {
		return nil, fmt.Errorf("%v has no exported fields", t)
	}
	for i, c := range columns {
		if slices.ContainsFunc(columns[:i], func(other column) bool { return other.name == c.name }) {
			return nil, fmt.Errorf("two fields of %v have the column %q", t, c.name)
		}
	}
	return columns, nil
}

func appendColumns(columns []column, t reflect.Type, index []int) []column {
	for field := range t.Fields() {
		name, _, _ := strings.Cut(cmp.Or(field.Tag.Get("db"), field.Tag.Get("json")), ",")
		switch own := slices.Concat(index, field.Index); {
		case field.Anonymous && name == "" && field.Type.Kind() == reflect.Struct && field.Type != reflect.TypeFor[time.Time]():
			columns = appendColumns(columns, field.Type, own)
		case field.IsExported() && name != "-":
			words := regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z]{2})`).ReplaceAllString(field.Name, "$1${3}_$2$4")
			columns = append(columns, column{cmp.Or(name, strings.ToLower(words)), own})
		}
	}
	return columns
}

// appender appends the text of a value.
type appender func(dst []byte, v reflect.Value) ([]byte, error)

// appenderFor leaves all but the simplest cases to pgx, which knows the type oid of the column.
func appenderFor(t reflect.Type, oid uint32, types *pgtype.Map) appender {
	plain := !t.Implements(reflect.TypeFor[driver.Valuer]()) && t != reflect.TypeFor[time.Duration]()
	switch kind := t.Kind(); {
	case plain && kind == reflect.Pointer && isSimple(t.Elem()):
		value := appenderFor(t.Elem(), oid, types)
		return func(dst []byte, v reflect.Value) ([]byte, error) {
			if v.IsNil() {
				return append(dst, `\N`...), nil
			}
			return value(dst, v.Elem())
		}
	case t == reflect.TypeFor[time.Time]() && (oid == pgtype.TimestamptzOID || oid == pgtype.TextOID || oid == pgtype.VarcharOID):
		return func(dst []byte, v reflect.Value) ([]byte, error) {
			at, _ := reflect.TypeAssert[time.Time](v)
			return at.UTC().Truncate(time.Microsecond).AppendFormat(dst, time.RFC3339Nano), nil
		}
	case plain && kind >= reflect.Int && kind <= reflect.Int64:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return strconv.AppendInt(dst, v.Int(), 10), nil }
	case plain && kind >= reflect.Uint && kind <= reflect.Uint64:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return strconv.AppendUint(dst, v.Uint(), 10), nil }
	case plain && (kind == reflect.Float32 || kind == reflect.Float64): // pgx would cut off the fraction for a column of integers.
		bits := t.Bits()
		return func(dst []byte, v reflect.Value) ([]byte, error) {
			return strconv.AppendFloat(dst, v.Float(), 'f', -1, bits), nil
		}
	case plain && kind == reflect.Bool:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return strconv.AppendBool(dst, v.Bool()), nil }
	case plain && kind == reflect.String && oid == pgtype.ByteaOID: // The server would take its backslashes for escapes.
		return func(dst []byte, v reflect.Value) ([]byte, error) {
			return hex.AppendEncode(append(dst, `\\x`...), []byte(v.String())), nil
		}
	case plain && kind == reflect.String:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return appendEscaped(dst, v.String()), nil }
	}
	buffer := make([]byte, 0, 256)
	return func(dst []byte, v reflect.Value) ([]byte, error) {
		text, err := types.Encode(oid, pgtype.TextFormatCode, v.Interface(), buffer)
		if text == nil {
			return append(dst, `\N`...), err
		}
		return appendEscaped(dst, text), err
	}
}

// isSimple reports whether a pointer to a type is written like its value.
func isSimple(t reflect.Type) bool {
	return t.Kind() <= reflect.Float64 || t.Kind() == reflect.String || t == reflect.TypeFor[time.Time]()
}

// rowEncoder encodes the records of one writer.
type rowEncoder struct {
	columns   []column
	appenders []appender
	// notNull has the names of the columns of an upsert's key, unless the table regards two nulls as the same key.
	notNull []string
}

func newRowEncoder(t reflect.Type, columns []column, oids []uint32) rowEncoder {
	e, types := rowEncoder{columns: columns}, pgtype.NewMap()
	for i, c := range columns {
		e.appenders = append(e.appenders, appenderFor(t.FieldByIndex(c.index).Type, oids[i], types))
	}
	return e
}

func (e rowEncoder) appendRow(dst []byte, record reflect.Value) (_ []byte, err error) {
	for i, c := range e.columns {
		start := len(dst)
		dst, err = e.appenders[i](dst, record.FieldByIndex(c.index))
		if err == nil && e.notNull != nil && string(dst[start:]) == `\N` && slices.Contains(e.notNull, c.name) {
			err = errNullKey
		}
		if err != nil {
			return nil, fmt.Errorf("encode the column %q of the record %.1000s: %w", c.name, fmt.Sprintf("%+v", record), err)
		}
		dst = append(dst, '\t')
	}
	dst[len(dst)-1] = '\n'
	return dst, nil
}
