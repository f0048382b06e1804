// SPDX-License-Identifier: Apache-2.0

package files

// This file maps the fields of a struct to columns, and parses their values.

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// column is a field of the struct. Its key is the result of columnKey.
type column struct {
	name, key string
	field     gotype.Field
	optional  bool
	parse     parser
}

// parser sets a field from the text of a cell.
type parser func(cell []byte, field reflect.Value) error

func columnsOf[T any](o csvOptions) ([]*column, error) { return columnsIn(gotype.For[T](), o) }

func columnsIn(t *gotype.Type, o csvOptions) (columns []*column, err error) {
	if t.Go.Kind() != reflect.Struct {
		return nil, fmt.Errorf("CSV is read into a struct, but %v is none", t.Go)
	}
	// An embedded wrapper such as sql.NullString has always had two columns.
	inline := func(f gotype.Field) bool { return f.Embedded && (f.Type.Wrapper || parserOf(f.Type, o) == nil) }
	for _, field := range t.Fields(gotype.Rules{Tags: []string{"csv", "json"}, Inline: inline}) {
		c := &column{name: field.Name, key: columnKey(field.Name), field: field, optional: field.Options.Has("optional"), parse: parserOf(field.Type, o)}
		switch unknown := slices.IndexFunc(field.Options, func(o gotype.Option) bool { return o.Name != "optional" }); {
		case c.parse == nil:
			return nil, fmt.Errorf("the field %s has the type %v, which cannot be read from CSV; the tag `csv:\"-\"` leaves it out", field.GoName, field.Type.Go)
		case unknown >= 0:
			return nil, fmt.Errorf("the tag of the field %s has the unknown option %q", field.GoName, field.Options[unknown].Name)
		case slices.ContainsFunc(columns, func(other *column) bool { return other.key == c.key }):
			return nil, fmt.Errorf("two fields would be read from the column %q", c.name)
		}
		columns = append(columns, c)
	}
	if len(columns) == 0 {
		return nil, fmt.Errorf("%v has no exported field to read a column into", t.Go)
	}
	return columns, nil
}

// parserOf returns nil for a type that cannot be read.
func parserOf(t *gotype.Type, o csvOptions) parser {
	switch {
	case t.Kind == gotype.Time:
		return o.parseTime
	case t.Kind == gotype.Duration:
		return func(cell []byte, field reflect.Value) error {
			d, err := time.ParseDuration(string(cell))
			field.SetInt(int64(d))
			return err
		}
	case t.Kind == gotype.BigInt: // Its own method would take a leading zero for an octal number.
		return func(cell []byte, field reflect.Value) error {
			if _, ok := gotype.Pointer[big.Int](field).SetString(string(cell), 10); !ok {
				return fmt.Errorf("%.50q is not a whole number", cell)
			}
			return nil
		}
	case t.Kind == gotype.Decimal: // Its own method knows no decimal comma, and takes a leading zero in a fraction for an octal number.
		return o.parseDecimal
	case t.Reads.Text && t.Lender() == "":
		return func(cell []byte, field reflect.Value) error {
			target, _ := reflect.TypeAssert[encoding.TextUnmarshaler](field.Addr())
			return target.UnmarshalText(cell)
		}
	case t.Kind == gotype.Nullable && t.Elem.Kind != gotype.Nullable:
		return nullableParser(t, parserOf(t.Elem, o))
	case t.Kind == gotype.String:
		return func(cell []byte, field reflect.Value) error {
			field.SetString(string(cell))
			return nil
		}
	case t.Kind == gotype.Bool:
		return parseBool
	case t.Kind == gotype.Int, t.Kind == gotype.Uint, t.Kind == gotype.Float:
		return o.parseNumber
	}
	return nil
}

func nullableParser(t *gotype.Type, parse parser) parser {
	if parse == nil {
		return nil
	}
	return func(cell []byte, field reflect.Value) error {
		if len(cell) == 0 {
			return nil
		}
		return parse(cell, t.Fill(field))
	}
}

func parseBool(cell []byte, field reflect.Value) error {
	switch strings.ToLower(strings.TrimSpace(string(cell))) {
	case "true", "t", "yes", "y", "1":
		field.SetBool(true)
	case "false", "f", "no", "n", "0":
	default:
		return fmt.Errorf("%.50q is neither true nor false", cell)
	}
	return nil
}

// numberIn returns the text of a number with a decimal point.
func (o csvOptions) numberIn(cell []byte) (string, error) {
	number := strings.TrimSpace(string(cell))
	switch {
	case number == "":
		return "", errors.New(`it is empty; make the field a pointer, or give it the tag csv:",optional"`)
	case strings.Contains(number, "_"):
		return "", fmt.Errorf("%.50q has an underscore, and thousands separators are not accepted", cell)
	case o.decimalComma && strings.Contains(number, "."):
		return "", fmt.Errorf("%.50q has a point, but the source has the option DecimalComma, and thousands separators are not accepted", cell)
	case o.decimalComma:
		number = strings.Replace(number, ",", ".", 1)
	case strings.Contains(number, ","):
		return "", fmt.Errorf("%.50q has a comma; remove thousands separators, or add the option files.DecimalComma", cell)
	}
	return number, nil
}

func (o csvOptions) parseDecimal(cell []byte, field reflect.Value) error {
	number, err := o.numberIn(cell)
	if err != nil {
		return err
	}
	above, below, isFraction := strings.Cut(number, "/")
	if isFraction {
		numerator, first := new(big.Int).SetString(above, 10)
		denominator, second := new(big.Int).SetString(below, 10)
		if first && second && denominator.Sign() != 0 {
			gotype.Pointer[big.Rat](field).SetFrac(numerator, denominator)
			return nil
		}
	} else if _, ok := gotype.Pointer[big.Rat](field).SetString(number); ok {
		return nil
	}
	return fmt.Errorf("%.50q is not a number", cell)
}

func (o csvOptions) parseNumber(cell []byte, field reflect.Value) error {
	number, err := o.numberIn(cell)
	if err != nil {
		return err
	}
	// Programs write "3.0" and "3.00" for whole numbers, but "3.000" may mean three thousand.
	whole := number
	if before, fraction, _ := strings.Cut(number, "."); fraction == "0" || fraction == "00" {
		whole = before
	}
	switch bits := field.Type().Bits(); {
	case field.CanInt():
		var n int64
		n, err = strconv.ParseInt(whole, 10, bits)
		field.SetInt(n)
	case field.CanUint():
		var n uint64
		n, err = strconv.ParseUint(whole, 10, bits)
		field.SetUint(n)
	default:
		var n float64
		n, err = strconv.ParseFloat(number, bits)
		field.SetFloat(n)
	}
	if err != nil {
		return fmt.Errorf("%.50q is not a number of the type %v", cell, field.Type())
	}
	return nil
}

func (o csvOptions) parseTime(cell []byte, field reflect.Value) error {
	layouts := []string{
		time.RFC3339, time.DateTime, "2006-01-02T15:04:05", "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05Z07", "2006-01-02T15:04:05Z0700",
		"2006-01-02 15:04", "2006-01-02T15:04", "2006-01-02T15:04Z07:00", time.DateOnly,
	}
	if o.timeLayout != "" {
		layouts = append(layouts[:0], o.timeLayout)
	}
	value := strings.TrimSpace(string(cell))
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, value, cmp.Or(o.location, time.UTC)); err == nil {
			target, _ := reflect.TypeAssert[*time.Time](field.Addr())
			*target = t
			return o.checkZone(t, layout, value)
		}
	}
	return fmt.Errorf("%.50q is not a time like %q; set its format with files.TimeLayout", cell, cmp.Or(o.timeLayout, time.DateTime))
}

// checkZone refuses a time for which package time has guessed: it takes an unknown abbreviation for UTC, and shifts a time of day that
// the location skips when its clocks go forward. A time that occurs twice is in all correct data of that night, so it is only ambiguous.
func (o csvOptions) checkZone(t time.Time, layout, value string) error {
	switch {
	case t.Location() == time.UTC, strings.Contains(layout, "Z07"), strings.Contains(layout, "-07"):
	case strings.Contains(layout, "MST"):
		if name, _ := t.Zone(); t.Location() != o.location && name != "GMT" && name != "+00" {
			return fmt.Errorf("%.50q has the unknown zone %s; give files.TimeLayout a location that uses it", value, name)
		}
	case strings.Contains(layout, "04"):
		_, offset := t.Zone()
		if written, err := time.Parse(layout, value); err == nil && written.Unix() != t.Unix()+int64(offset) {
			return fmt.Errorf("%.50q does not exist in %v, whose clocks skip it", value, o.location)
		}
		if occursTwice(t, offset) {
			return fmt.Errorf("%.50q occurs twice in %v, so %w; write times with their offsets", value, o.location, gotype.ErrAmbiguous)
		}
	}
	return nil
}

// occursTwice reports whether the clocks show a time again after they have gone back.
func occursTwice(t time.Time, offset int) bool {
	start, end := t.ZoneBounds()
	_, before := start.Add(-time.Second).Zone()
	_, after := end.Zone()
	return !start.IsZero() && t.Unix()-start.Unix() < int64(before-offset) || !end.IsZero() && end.Unix()-t.Unix() <= int64(offset-after)
}
