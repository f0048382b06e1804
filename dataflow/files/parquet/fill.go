// SPDX-License-Identifier: Apache-2.0

package parquet

// This file converts the most common types to their natural columns without package reflect. It decides no doubtful case, but leaves that
// to the column's own conversion.

import (
	"reflect"
	"time"
	"unicode/utf8"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// filler converts the values at an offset from those of the cells, and reports whether all of them fit.
type filler func(into []parquet.Value, cells []cell, offset uintptr) bool

// fillerOf returns nil for a type or a column that is not common.
func fillerOf(t *gotype.Type, column parquet.Type) filler {
	is := func(node parquet.Node) bool { return parquet.EqualTypes(column, node.Type()) }
	switch k := t.Go.Kind(); {
	case k == reflect.String && is(parquet.String()):
		return fillStrings
	case (t.Kind == gotype.Int || t.Kind == gotype.Duration) && t.Go.Size() == 8 && is(parquet.Int(64)):
		return fillInt64s
	case k == reflect.Int32 && is(parquet.Int(32)):
		return fillInt32s
	case k == reflect.Float64 && column.Kind() == parquet.Double:
		return fillFloats
	case k == reflect.Bool && column.Kind() == parquet.Boolean:
		return fillBools
	case t.Kind == gotype.Time:
		for _, unit := range []parquet.TimeUnit{parquet.Millisecond, parquet.Microsecond, parquet.Nanosecond} {
			if is(parquet.Timestamp(unit)) {
				return timeFiller(unit.Duration())
			}
		}
	}
	return nil
}

func fillStrings(into []parquet.Value, cells []cell, offset uintptr) bool {
	for i, c := range cells {
		if c.value == nil {
			continue
		}
		text := *(*string)(unsafe.Add(c.value, offset))
		if !utf8.ValidString(text) {
			return false
		}
		into[i] = parquet.ByteArrayValue(unsafe.Slice(unsafe.StringData(text), len(text)))
	}
	return true
}

func fillInt64s(into []parquet.Value, cells []cell, offset uintptr) bool {
	for i, c := range cells {
		if c.value != nil {
			into[i] = parquet.Int64Value(*(*int64)(unsafe.Add(c.value, offset)))
		}
	}
	return true
}

func fillInt32s(into []parquet.Value, cells []cell, offset uintptr) bool {
	for i, c := range cells {
		if c.value != nil {
			into[i] = parquet.Int32Value(*(*int32)(unsafe.Add(c.value, offset)))
		}
	}
	return true
}

func fillFloats(into []parquet.Value, cells []cell, offset uintptr) bool {
	for i, c := range cells {
		if c.value != nil {
			into[i] = parquet.DoubleValue(*(*float64)(unsafe.Add(c.value, offset)))
		}
	}
	return true
}

func fillBools(into []parquet.Value, cells []cell, offset uintptr) bool {
	for i, c := range cells {
		if c.value != nil {
			into[i] = parquet.BooleanValue(*(*bool)(unsafe.Add(c.value, offset)))
		}
	}
	return true
}

func timeFiller(unit time.Duration) filler {
	return func(into []parquet.Value, cells []cell, offset uintptr) bool {
		for i, c := range cells {
			if c.value == nil {
				continue
			}
			ticks, err := gotype.Ticks(*(*time.Time)(unsafe.Add(c.value, offset)), unit)
			if err != nil {
				return false
			}
			into[i] = parquet.Int64Value(ticks)
		}
		return true
	}
}
