// SPDX-License-Identifier: Apache-2.0

package postgres

// This file gives the text of a Go value for a column.
//
// Whatever wraps a value is taken off here, be it a pointer, sql.Null, a driver.Valuer, an interface or a slice, so that the value follows
// the same rules everywhere. pgx gets only the plain values for which there is no rule, because it would cut off fractions and hide fields.

import (
	"database/sql/driver"
	"encoding"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
)

// maxDimensions is PostgreSQL's limit for arrays.
const maxDimensions = 6

// columnType is the type of a column, or of the elements of an array. That of a domain is its base type.
type columnType struct {
	oid uint32
	// modifier has the precision and the scale in the server's encoding, or is -1.
	modifier int32
	// element is nil unless the type is an array.
	element *columnType
}

func (c columnType) isJSON() bool { return c.oid == pgtype.JSONOID || c.oid == pgtype.JSONBOID }

func (c columnType) isText() bool { return c.oid == pgtype.TextOID || c.oid == pgtype.VarcharOID }

// appender appends the text of a value as the server parses it, or reports that it is null.
type appender func(dst []byte, v reflect.Value) (_ []byte, isNull bool, _ error)

// planner creates the appenders of one column.
type planner struct {
	library   *pgtype.Map
	calendars gotype.Calendars
	// rounds receives the first value that the server will round, and is nil afterwards.
	rounds func(text []byte)
}

func (p *planner) appenderFor(t *gotype.Type, c columnType) (appender, error) {
	valuer := reflect.TypeFor[driver.Valuer]()
	isPointer := t.Go.Kind() == reflect.Pointer
	switch {
	case t.Plain().Kind == gotype.Nullable:
		return nil, fmt.Errorf("%v only points to itself", t.Go)
	case t.Kind == gotype.Any:
		return p.dynamic(c), nil
	case t.Kind == gotype.Nullable && (!isPointer || !t.Go.Implements(valuer) || t.Elem.Go.Implements(valuer)):
		return p.nullable(t, c)
	case t.Go.Implements(valuer), t.Writes.SQL && t.Kind == gotype.Struct && !c.isJSON():
		return p.valuer(t, c), checkValuer(t)
	case t.Kind == gotype.List && c.element != nil:
		return p.array(t, *c.element, 1)
	case t.Kind == gotype.Struct && !c.isJSON() && t.Lender() != "":
		return nil, errLent(t, t.Lender())
	case t.Kind == gotype.Decimal && !c.isJSON():
		return p.watch(t, c, decimalAppender(c)), nil
	}
	if text := p.scalar(t, c); text != nil {
		return p.watch(t, c, text), nil
	}
	if c.isJSON() && t.Go != reflect.TypeFor[[]byte]() && t.Go != reflect.TypeFor[json.RawMessage]() {
		return jsonAppender(t)
	}
	return p.watch(t, c, p.byLibrary(t, c)), nil
}

func (p *planner) nullable(t *gotype.Type, c columnType) (appender, error) {
	text, err := p.appenderFor(t.Elem, c)
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		if value, valid := t.Get(v); valid {
			return text(dst, value)
		}
		return dst, true, nil
	}, err
}

// dynamic handles an interface by the type of each value.
func (p *planner) dynamic(c columnType) appender {
	known := map[reflect.Type]appender{}
	return func(dst []byte, v reflect.Value) (_ []byte, isNull bool, err error) {
		if v.IsNil() {
			return dst, true, nil
		}
		v = v.Elem()
		text := known[v.Type()]
		if text == nil {
			if text, err = p.appenderFor(gotype.Of(v.Type()), c); err != nil {
				return nil, false, err
			}
			known[v.Type()] = text
		}
		return text(dst, v)
	}
}

func (p *planner) valuer(t *gotype.Type, c columnType) appender {
	text := p.dynamic(c)
	needsAddress := !t.Go.Implements(reflect.TypeFor[driver.Valuer]())
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		if needsAddress {
			v = gotype.Addressable(v).Addr()
		}
		valuer, _ := reflect.TypeAssert[driver.Valuer](v)
		value, err := valuer.Value()
		if err != nil {
			return nil, false, err
		}
		if reflect.TypeOf(value) == v.Type() {
			return nil, false, fmt.Errorf("the method Value of %v returns that type again", t.Go)
		}
		return text(dst, reflect.ValueOf(&value).Elem())
	}
}

func errLent(t *gotype.Type, field string) error {
	return fmt.Errorf("%v has the methods of its embedded field %s, which leave out all other fields; give that field a name", t.Go, field)
}

// checkValuer refuses a struct whose method Value is that of one of its fields. It compares their zero values, as gotype.Type.Lender does.
func checkValuer(t *gotype.Type) error {
	fields := t.Fields(gotype.Rules{Tags: []string{"db", "json"}, Inline: func(gotype.Field) bool { return false }})
	for _, f := range fields {
		if len(fields) > 1 && f.Embedded && f.Type.Writes.SQL {
			if own := zeroValue(t); own != nil && reflect.DeepEqual(own, zeroValue(f.Type)) {
				return errLent(t, f.GoName)
			}
		}
	}
	return nil
}

func zeroValue(t *gotype.Type) driver.Value {
	defer func() { _ = recover() }() // A method need not expect the zero value.
	valuer, _ := reflect.TypeAssert[driver.Valuer](reflect.New(t.Go))
	value, _ := valuer.Value()
	return value
}

var errEmptyDimension = errors.New("an array cannot have an inner list that is empty or nil; use a column of the type jsonb")

// array writes each element in quotes. A list of lists is an array with several dimensions, of which this one is the given.
func (p *planner) array(t *gotype.Type, element columnType, dimension int) (_ appender, err error) {
	var text appender
	nested := t.Elem.Kind == gotype.List && !t.Elem.Writes.SQL
	switch {
	case dimension > maxDimensions:
		return nil, fmt.Errorf("an array can have at most %d dimensions; use a column of the type jsonb", maxDimensions)
	case nested:
		text, err = p.array(t.Elem, element, dimension+1)
	default:
		text, err = p.appenderFor(t.Elem, element)
		text = quoted(text)
	}
	return func(dst []byte, v reflect.Value) (_ []byte, isNull bool, err error) {
		switch {
		case v.Len() == 0 && dimension > 1:
			return nil, false, errEmptyDimension
		case v.Kind() == reflect.Slice && v.IsNil():
			return dst, true, nil
		}
		dst = append(dst, '{')
		for i := range v.Len() {
			if i > 0 {
				dst = append(dst, ',')
			}
			if dst, _, err = text(dst, v.Index(i)); err != nil {
				return nil, false, err
			}
		}
		return append(dst, '}'), false, nil
	}, err
}

// quoted writes an element of an array.
func quoted(text appender) appender {
	var buffer []byte
	return func(dst []byte, v reflect.Value) (_ []byte, isNull bool, err error) {
		if buffer, isNull, err = text(buffer[:0], v); isNull || err != nil {
			return append(dst, "NULL"...), false, err
		}
		dst = append(dst, '"')
		for _, c := range buffer {
			if c == '"' || c == '\\' {
				dst = append(dst, '\\')
			}
			dst = append(dst, c)
		}
		return append(dst, '"'), false, nil
	}
}

// scalar returns nil unless the type is a plain value that has a rule for the column.
func (p *planner) scalar(t *gotype.Type, c columnType) appender {
	switch {
	case t.Kind == gotype.Int:
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return strconv.AppendInt(dst, v.Int(), 10), false, nil
		}
	case t.Kind == gotype.Uint:
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return strconv.AppendUint(dst, v.Uint(), 10), false, nil
		}
	case t.Kind == gotype.Float:
		bits := t.Go.Bits()
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return strconv.AppendFloat(dst, v.Float(), 'f', -1, bits), false, nil
		}
	case t.Kind == gotype.BigInt:
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return gotype.Pointer[big.Int](v).Append(dst, 10), false, nil
		}
	case t.Kind == gotype.Bool:
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return strconv.AppendBool(dst, v.Bool()), false, nil
		}
	case t.Kind == gotype.String && c.oid == pgtype.ByteaOID: // The server would take its backslashes for escapes.
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return hex.AppendEncode(append(dst, `\x`...), []byte(v.String())), false, nil
		}
	case t.Kind == gotype.Bytes && c.oid == pgtype.ByteaOID:
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			return hex.AppendEncode(append(dst, `\x`...), gotype.Addressable(v).Bytes()), v.Kind() == reflect.Slice && v.IsNil(), nil
		}
	case t.Kind == gotype.String:
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) { return append(dst, v.String()...), false, nil }
	case t.Kind == gotype.Time:
		return timeAppender(c, p.calendars)
	case t.Kind == gotype.Struct && t.Writes.Text && c.isText(): // pgx would take the method String, which is for people.
		return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
			marshaler, _ := reflect.TypeAssert[encoding.TextMarshaler](gotype.Addressable(v).Addr())
			text, err := marshaler.MarshalText()
			return append(dst, text...), false, err
		}
	}
	return nil
}

func timeAppender(c columnType, calendars gotype.Calendars) appender {
	var layout string
	switch c.oid {
	case pgtype.TimestamptzOID, pgtype.TextOID, pgtype.VarcharOID:
		layout = "-01-02T15:04:05.999999Z"
	case pgtype.TimestampOID:
		layout = "-01-02T15:04:05.999999"
	case pgtype.DateOID:
		layout = "-01-02"
	default:
		return nil
	}
	isText := c.isText()
	isInstant := isText || c.oid == pgtype.TimestamptzOID
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		at, _ := reflect.TypeAssert[time.Time](v)
		if isInstant {
			at = at.UTC()
		} else if c.oid == pgtype.DateOID {
			at = calendars.ForDate(at)
		}
		switch year := at.Year(); {
		case isText, isInstant && year > 0: // Package time has a fast path for this layout.
			return at.Truncate(time.Microsecond).AppendFormat(dst, time.RFC3339Nano), false, nil
		case year > 0:
			return at.AppendFormat(at.AppendFormat(dst, "2006"), layout), false, nil
		default: // The year before 1 is 1 BC.
			return append(at.AppendFormat(fmt.Appendf(dst, "%04d", 1-year), layout), " BC"...), false, nil
		}
	}
}

// decimalAppender refuses a number that has more digits than the column's scale.
func decimalAppender(c columnType) appender {
	scale, limited := c.scale()
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		text, err := gotype.DecimalText(gotype.Pointer[big.Rat](v))
		if err == nil && limited && exceedsScale([]byte(text), scale) {
			err = fmt.Errorf("%.100s has more than the column's %d digits after the point; round it, or change the column's scale", text, scale)
		}
		return append(dst, text...), false, err
	}
}

func jsonAppender(t *gotype.Type) (appender, error) {
	form := jsonform.Of(t)
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		if (v.Kind() == reflect.Map || v.Kind() == reflect.Slice) && v.IsNil() {
			return dst, true, nil
		}
		text, err := form.Marshal(v)
		return append(dst, text...), false, err
	}, form.WriteErr
}

func (p *planner) byLibrary(t *gotype.Type, c columnType) appender {
	buffer := make([]byte, 0, 256) // An empty text must differ from nil.
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		if t.Kind == gotype.Struct { // The methods that pgx looks for may be those of the pointer, as with *url.URL.
			v = gotype.Addressable(v).Addr()
		}
		text, err := p.library.Encode(c.oid, pgtype.TextFormatCode, v.Interface(), buffer)
		return append(dst, text...), text == nil && err == nil, err
	}
}
