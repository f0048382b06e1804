// SPDX-License-Identifier: Apache-2.0

package conformtest

// This file decides whether a reader has seen the value that was written.

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
)

// Date is a number of days since 1970.
type Date int64

// Ticks is a time or a time of day as a number of its unit, which may be beyond what package time can hold.
type Ticks struct {
	Count int64
	Unit  time.Duration
}

// Coarse is the time or the time of day from a reader that drops its nanoseconds.
type Coarse Ticks

func (t Ticks) nanoseconds() *big.Int {
	return new(big.Int).Mul(big.NewInt(t.Count), big.NewInt(int64(t.Unit)))
}

func nameKey(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

func (s *Shape) match(want, got any) error {
	fields, isRecord := got.(map[string]any)
	if valid, found := fields["Valid"].(bool); found && s.IsWrapper() { // A wrapper may be written as the struct that it is.
		got = nil
		if valid {
			got = fields[s.Type.Field(0).Name]
		}
	}
	list, isList := got.([]any)
	wantList, _ := want.([]any)
	wantFields, _ := want.(map[string]any)
	switch {
	case got == nil && (want == nil || s.mayBeNull(want)):
		return nil
	case got == nil || want == nil:
	case s.Kind == Nullable:
		return s.Elem.match(want, got)
	case s.Kind == List && isList && len(list) == len(wantList):
		for i := range list {
			if err := s.Elem.match(wantList[i], list[i]); err != nil {
				return fmt.Errorf("[%d]%w", i, err)
			}
		}
		return nil
	case s.Kind == Map && isRecord && len(fields) == len(wantFields):
		for key, value := range wantFields {
			entry, found := fields[key]
			if err := s.Elem.match(value, entry); err != nil || !found {
				return fmt.Errorf("[%q]%w (found: %v)", key, err, found)
			}
		}
		return nil
	case s.Kind == Struct && isRecord:
		return s.matchFields(wantFields, fields)
	case s.Kind < Nullable && s.matchLeaf(want, got):
		return nil
	}
	return fmt.Errorf(" is %T %.200s, and not %.200s", got, show(got), show(want))
}

func show(value any) string {
	if text, ok := value.(string); ok {
		return strconv.Quote(text)
	}
	return fmt.Sprint(value)
}

func (s *Shape) matchFields(want, got map[string]any) error {
	byKey := map[string]any{}
	for name, value := range got {
		byKey[nameKey(name)] = value
	}
	for _, f := range s.Fields {
		if err := f.Shape.match(want[f.Name], byKey[nameKey(f.Name)]); err != nil {
			return fmt.Errorf(".%s%w", f.Name, err)
		}
	}
	return nil
}

// mayBeNull reports whether null stands for a value: an empty slice or map, or any zero value if the option says so.
func (s *Shape) mayBeNull(want any) bool {
	if s.Kind == Nullable {
		return s.Elem.Kind != String && s.Elem.mayBeNull(want)
	}
	if s.Option.ZeroIsNull || s.Type.Kind() == reflect.Slice || s.Kind == Map {
		zero := *s
		zero.Option.ZeroIsNull = false
		return zero.match(want, s.model(reflect.Zero(s.Type))) == nil
	}
	return false
}

func (s *Shape) matchLeaf(want, got any) bool {
	text, isText := got.(string)
	switch want := want.(type) {
	case bool:
		return got == want || isText && text == strconv.FormatBool(want)
	case *big.Rat:
		return s.matchNumber(want, got)
	case float64:
		x, ok := s.floatOf(got)
		return ok && (x == want || math.IsNaN(x) && math.IsNaN(want))
	case string:
		data, isBytes := got.([]byte)
		if s.Kind == UUID || s.Option.Text == "uuid" {
			id, err := uuid.Parse(want)
			return err == nil && (bytes.Equal(data, id[:]) || text == id.String())
		}
		return isText && text == want || isBytes && string(data) == want
	case []byte:
		return matchBytes(want, got)
	case time.Time:
		return s.matchTime(want, got)
	case time.Duration:
		rounded := want.Truncate(s.Option.Unit)
		return got == any(rounded) || got == any(want) || matchNanoseconds(big.NewInt(int64(rounded)), got) || s.matchNumber(big.NewRat(int64(want), 1), got)
	}
	return false
}

func (s *Shape) floatOf(got any) (float64, bool) {
	switch got := got.(type) {
	case float64:
		return got, true
	case *big.Rat:
		if s.Type.Bits() == 32 {
			x, _ := got.Float32()
			return float64(x), true
		}
		x, _ := got.Float64()
		return x, true
	case string:
		x, err := strconv.ParseFloat(got, s.Type.Bits())
		return x, err == nil
	}
	return 0, false
}

func (s *Shape) matchNumber(want *big.Rat, got any) bool {
	if s.Kind != Decimal && s.Option.Scale > 0 {
		want = new(big.Rat).Quo(want, new(big.Rat).SetFloat64(math.Pow10(s.Option.Scale)))
	}
	switch got := got.(type) {
	case *big.Rat:
		return got.Cmp(want) == 0
	case string:
		number, ok := new(big.Rat).SetString(got)
		return ok && number.Cmp(want) == 0
	case Date:
		return s.Option.Unit == Day && want.Cmp(big.NewRat(int64(got), 1)) == 0
	}
	return s.Kind != Duration && s.Option.Unit != 0 && matchNanoseconds(new(big.Int).Mul(want.Num(), big.NewInt(int64(s.Option.Unit))), got)
}

func matchNanoseconds(want *big.Int, got any) bool {
	switch got := got.(type) {
	case Ticks:
		return got.nanoseconds().Cmp(want) == 0
	case Coarse:
		return new(big.Int).Sub(Ticks(got).nanoseconds(), want).CmpAbs(big.NewInt(int64(got.Unit))) < 0
	}
	return false
}

func matchBytes(want []byte, got any) bool {
	switch got := got.(type) {
	case []byte:
		return bytes.Equal(got, want)
	case string:
		return got == base64.StdEncoding.EncodeToString(want)
	case []any:
		return slices.EqualFunc(got, want, func(number any, b byte) bool { return fmt.Sprint(number) == fmt.Sprint(b, "/1") })
	}
	return false
}

// DateOf returns the date that a time has in its own location.
func DateOf(t time.Time) Date {
	return Date(time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC).Unix() / int64(Day/time.Second))
}

// Nanoseconds returns those since 1970.
func Nanoseconds(t time.Time) *big.Int {
	n := Ticks{t.Unix(), time.Second}.nanoseconds()
	return n.Add(n, big.NewInt(int64(t.Nanosecond())))
}

func (s *Shape) matchTime(want time.Time, got any) bool {
	if text, isText := got.(string); isText {
		parsed, err := time.Parse(time.RFC3339Nano, text)
		if err != nil {
			return false
		}
		got = parsed
	}
	t, isTime := got.(time.Time)
	if s.Option.Unit == Day {
		return got == any(DateOf(want)) || isTime && DateOf(t) == DateOf(want)
	}
	rounded := want.Truncate(s.Option.Unit)
	return isTime && (t.Equal(rounded) || t.Equal(want)) || matchNanoseconds(Nanoseconds(rounded), got)
}
