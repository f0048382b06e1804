// SPDX-License-Identifier: Apache-2.0

package parquet

// This file has the columns of integers, decimals and times, each of which has a range.

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func sizedColumn(t *gotype.Type, option gotype.Option) (column, error) {
	bits, err := strconv.Atoi(option.Argument)
	switch {
	case t.Kind != gotype.Int && t.Kind != gotype.Uint && t.Kind != gotype.Duration:
		return column{}, errMismatch
	case err != nil || !slices.Contains([]int{8, 16, 32, 64}, bits):
		return column{}, fmt.Errorf("the option %s needs the argument 8, 16, 32 or 64", option.Name)
	case option.Name == "int":
		return integerColumn(parquet.Int(bits), true, bits), nil
	}
	return integerColumn(parquet.Uint(bits), false, bits), nil
}

// integerColumn takes integers of any Go type.
func integerColumn(node parquet.Node, signed bool, bits int) column {
	name := "uint"
	least := int64(0)
	most := uint64(math.MaxUint64) >> (64 - bits)
	if signed {
		name = "int"
		least = math.MinInt64 >> (64 - bits)
		most >>= 1
	}
	return column{node, func(v reflect.Value) (parquet.Value, error) {
		var n int64
		var fits bool
		if v.CanInt() {
			n = v.Int()
			fits = n >= least && (n < 0 || uint64(n) <= most)
		} else {
			n = int64(v.Uint())
			fits = v.Uint() <= most
		}
		if !fits {
			return parquet.Value{}, fmt.Errorf("%v does not fit %s(%d)", v, name, bits)
		}
		return integerValue(n, bits), nil
	}}
}

func integerValue(n int64, bits int) parquet.Value {
	if bits <= 32 {
		return parquet.Int32Value(int32(n))
	}
	return parquet.Int64Value(n)
}

// decimalColumn takes a big.Rat for the number itself. Integers and bytes have its digits without the point.
func decimalColumn(t *gotype.Type, option gotype.Option) (column, error) {
	var scale, precision int
	if _, err := fmt.Sscanf(option.Argument+")", "%d:%d)", &scale, &precision); err != nil || scale < 0 || precision < max(scale, 1) {
		return column{}, errors.New("the option must be like decimal(2:10), for two digits after the point and ten in all")
	}
	size := len(gotype.TwosComplement(gotype.PowerOfTen(precision), 0))
	physical := parquet.FixedLenByteArrayType(size)
	var digitsOf func(reflect.Value) (*big.Int, error)
	switch t.Kind {
	case gotype.Int:
		return smallDecimalColumn(t, scale, precision)
	case gotype.Decimal:
		digitsOf = func(v reflect.Value) (*big.Int, error) { return gotype.Unscaled(gotype.Pointer[big.Rat](v), scale) }
	case gotype.BigInt:
		digitsOf = func(v reflect.Value) (*big.Int, error) { return gotype.Pointer[big.Int](v), nil }
	case gotype.Bytes:
		digitsOf = func(v reflect.Value) (*big.Int, error) { return gotype.FromTwosComplement(bytesOf(v)), nil }
	default:
		return column{}, errMismatch
	}
	return column{parquet.Decimal(scale, precision, physical), func(v reflect.Value) (parquet.Value, error) {
		digits, err := digitsOf(v)
		if err != nil {
			return parquet.Value{}, err
		}
		return parquet.FixedLenByteArrayValue(gotype.TwosComplement(digits, size)), gotype.CheckPrecision(digits, precision)
	}}, nil
}

func smallDecimalColumn(t *gotype.Type, scale, precision int) (column, error) {
	bits := t.Go.Bits()
	physical := parquet.Int64Type
	most := 18
	if bits <= 32 {
		physical = parquet.Int32Type
		most = 9
	}
	if precision > most {
		return column{}, fmt.Errorf("a decimal in an %v has at most %d digits; use a big.Rat for more", t.Go.Kind(), most)
	}
	limit := gotype.PowerOfTen(precision).Int64()
	return column{parquet.Decimal(scale, precision, physical), func(v reflect.Value) (parquet.Value, error) {
		if n := v.Int(); n >= limit || n <= -limit {
			return parquet.Value{}, gotype.CheckPrecision(big.NewInt(n), precision)
		}
		return integerValue(v.Int(), bits), nil
	}}, nil
}

func (b *builder) dateColumn(t *gotype.Type, _ gotype.Option) (column, error) {
	switch {
	case t.Kind == gotype.Int:
		return integerColumn(parquet.Date(), true, 32), nil
	case t.Kind != gotype.Time:
		return column{}, errMismatch
	}
	return column{parquet.Date(), func(v reflect.Value) (parquet.Value, error) {
		days, err := b.calendars.Days(*gotype.Pointer[time.Time](v))
		return parquet.Int32Value(days), err
	}}, nil
}

// parseUnit reads an argument such as "microsecond:local".
func parseUnit(argument, otherwise string) (unit parquet.TimeUnit, utc bool, err error) {
	name, zone, _ := strings.Cut(cmp.Or(argument, otherwise), ":")
	unit = map[string]parquet.TimeUnit{"millisecond": parquet.Millisecond, "microsecond": parquet.Microsecond, "nanosecond": parquet.Nanosecond}[name]
	if unit == nil || zone != "" && zone != "utc" && zone != "local" {
		return nil, false, fmt.Errorf("%q is not millisecond, microsecond or nanosecond, optionally followed by :utc or :local", argument)
	}
	return unit, zone != "local", nil
}

// clockColumn holds times of day. An integer counts the column's unit.
func clockColumn(t *gotype.Type, option gotype.Option) (column, error) {
	otherwise := "millisecond"
	if t.Kind == gotype.Duration {
		otherwise = "nanosecond"
	} else if t.Kind != gotype.Int {
		return column{}, errMismatch
	}
	unit, utc, err := parseUnit(option.Argument, otherwise)
	if err != nil {
		return column{}, err
	}
	bits := 64
	if unit == parquet.Millisecond {
		bits = 32
	}
	divisor := int64(1)
	if t.Kind == gotype.Duration {
		divisor = int64(unit.Duration())
	}
	return column{parquet.TimeAdjusted(unit, utc), func(v reflect.Value) (parquet.Value, error) {
		ticks := v.Int() / divisor
		if v.Int() < 0 || ticks >= int64(gotype.Day/unit.Duration()) {
			return parquet.Value{}, fmt.Errorf("%v is no time of day; remove the option time to store a number", v)
		}
		return integerValue(ticks, bits), nil
	}}, nil
}

// timestampColumn rounds a time down to its unit. An integer counts that unit.
func timestampColumn(t *gotype.Type, option gotype.Option) (column, error) {
	unit, utc, err := parseUnit(option.Argument, "millisecond")
	switch {
	case err != nil:
		return column{}, err
	case t.Kind == gotype.Int:
		return integerColumn(parquet.TimestampAdjusted(unit, utc), true, 64), nil
	case t.Kind != gotype.Time:
		return column{}, errMismatch
	}
	length := unit.Duration()
	return column{parquet.TimestampAdjusted(unit, utc), func(v reflect.Value) (parquet.Value, error) {
		ticks, err := gotype.Ticks(*gotype.Pointer[time.Time](v), length)
		if err != nil {
			err = fmt.Errorf("%w; give its tag the option timestamp(microsecond), or use a nil *time.Time for a missing time", err)
		}
		return parquet.Int64Value(ticks), err
	}}, nil
}

// unlessZero returns the function by which the option optional makes a zero value null. A struct never is.
func unlessZero(t *gotype.Type) func(unsafe.Pointer) unsafe.Pointer {
	isZero := func(p unsafe.Pointer) bool { return t.Go.Kind() != reflect.Struct && t.At(p).IsZero() }
	switch {
	case t.Kind == gotype.Time:
		isZero = func(p unsafe.Pointer) bool { return (*time.Time)(p).IsZero() }
	case t.Kind == gotype.String:
		isZero = func(p unsafe.Pointer) bool { return *(*string)(p) == "" }
	case t.Go.Kind() == reflect.Int64, t.Go.Kind() == reflect.Float64: // A negative zero is a value.
		isZero = func(p unsafe.Pointer) bool { return *(*int64)(p) == 0 }
	}
	return func(p unsafe.Pointer) unsafe.Pointer {
		if isZero(p) {
			return nil
		}
		return p
	}
}
