// SPDX-License-Identifier: Apache-2.0

package gotype_test

import (
	"database/sql"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func names(t *gotype.Type) string {
	var all []string
	for _, f := range t.Fields(gotype.Rules{Tags: []string{"db", "json"}}) {
		name := f.Name
		if f.Type.Kind == gotype.Struct {
			name += "{" + names(f.Type) + "}"
		}
		all = append(all, name)
	}
	return strings.Join(all, " ")
}

func TestFields(t *testing.T) {
	type mixed struct{ User, page string }
	type opaque struct{ sum, count int }
	type Loop struct {
		*Loop
		N int
	}
	type row struct {
		sync.Mutex
		*Loop
		A     int `db:"a"  json:"other"`
		B     int `json:"b,omitempty"`
		C     int `db:"-"`
		Mixed mixed
		Mean  opaque
		note  string
	}
	for want, of := range map[string]*gotype.Type{
		"N a b Mixed{User} Mean{}":                                      gotype.For[row](),
		"operator key{User page} start end value{User} timing revision": gotype.For[dataflow.Update[mixed, mixed]](),
	} {
		if got := names(of); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	r := row{Mean: opaque{3, 4}, Mixed: mixed{"a", "b"}, note: "unused"}
	fields := gotype.For[row]().Fields(gotype.Rules{})
	if _, found := fields[0].Get(reflect.ValueOf(&r).Elem()); found || !fields[0].Optional {
		t.Error("a nil pointer has a field")
	}
	fields[0].Fill(reflect.ValueOf(&r).Elem()).SetInt(7)
	count, _ := gotype.For[opaque]().Fields(gotype.Rules{Hidden: true})[1].Get(reflect.ValueOf(r.Mean))
	if r.N != 7 || count.Interface() != 4 {
		t.Error(r.N, count)
	}
}

func TestWrappers(t *testing.T) {
	var value *sql.Null[time.Duration]
	of := gotype.Of(reflect.TypeOf(value))
	v := reflect.ValueOf(&value).Elem()
	of.Elem.Fill(of.Fill(v)).SetInt(5)
	if inner, valid := of.Elem.Get(v.Elem()); !valid || inner.Int() != 5 || of.Plain().Kind != gotype.Duration {
		t.Error(value, of.Plain())
	}
	type endless *endless
	if kind := gotype.For[endless]().Plain().Kind; kind != gotype.Nullable {
		t.Error(kind)
	}
}

func TestParseTag(t *testing.T) {
	name, options := gotype.ParseTag("price,decimal(10,2), list,,alias=[a,b],default=x,y")
	if got := fmt.Sprint(name, options); got != "price[{decimal 10,2} {list } {alias [a,b]} {default x,y}]" {
		t.Error(got)
	}
}

func TestUnits(t *testing.T) {
	for _, unit := range []time.Duration{time.Nanosecond, time.Microsecond, time.Millisecond} {
		for _, ticks := range []int64{math.MinInt64, -1, 0, 1, math.MaxInt64} {
			if got, err := gotype.Ticks(gotype.FromTicks(ticks, unit).Add(unit-1), unit); got != ticks || err != nil {
				t.Errorf("%d of %v: %d, %v", ticks, unit, got, err)
			}
		}
		_, late := gotype.Ticks(gotype.FromTicks(math.MaxInt64, unit).Add(unit), unit)
		_, early := gotype.Ticks(gotype.FromTicks(math.MinInt64, unit).Add(-1), unit)
		if late == nil || early == nil {
			t.Error(unit, late, early)
		}
	}
	_, inexact := gotype.Convert(1500, time.Microsecond, time.Millisecond)
	_, large := gotype.Convert(math.MaxInt64/999, time.Millisecond, time.Microsecond)
	_, fine := gotype.Unscaled(big.NewRat(1, 8), 2)
	if inexact == nil || large == nil || fine == nil {
		t.Error(inexact, large, fine)
	}
	for n, want := range map[int64]string{0: "00", 127: "7f", 128: "0080", -128: "80", -129: "ff7f"} {
		if got := gotype.TwosComplement(big.NewInt(n), 0); hex.EncodeToString(got) != want || gotype.FromTwosComplement(got).Int64() != n {
			t.Errorf("%d: %x", n, got)
		}
	}
}

type (
	appended struct{ n byte }
	object   struct{ N int }
	labelled struct {
		time.Time
		Label string
	}
	extended struct {
		object
		Label string `json:",omitempty"`
	}
)

func (a appended) AppendText(dst []byte) ([]byte, error) { return append(dst, 'a'+a.n), nil }
func (o object) MarshalJSON() ([]byte, error)            { return fmt.Appendf(nil, `{"n":%d}`, o.N), nil }

func (l labelled) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "%q", l.Label), nil }

func (e extended) MarshalJSON() ([]byte, error) {
	if e.Label == "" {
		return e.object.MarshalJSON()
	}
	return fmt.Appendf(nil, `{"n":%d,"label":%q}`, e.N, e.Label), nil
}

func TestMethodsOfAnEmbeddedField(t *testing.T) {
	type (
		Appended = appended
		Object   = object
		Stamp    struct{ *time.Time }
	)
	for _, c := range []struct {
		value any
		want  string
	}{
		{struct {
			*time.Time
			Label string
		}{}, "Time"},
		{struct {
			Stamp
			Tags []string
		}{}, "Stamp"},
		{struct {
			Appended
			Label string
		}{}, "Appended"},
		{struct {
			Object
			Label string
		}{}, "Object"},
		{struct {
			*Object
			Items []string
		}{}, "Object"},
		{struct {
			*Object
			Items map[string]int
		}{}, "Object"},
		{struct {
			*Object
			Item *int
		}{}, "Object"},
		{struct {
			*Object
			Inner struct{ N int }
		}{}, "Object"},
		{struct {
			*Object
			At time.Time
		}{}, "Object"},
		{struct {
			*Object
			Value any
		}{}, "Object"},
		{Stamp{}, ""},
		{labelled{}, ""},
		{extended{}, ""},
	} {
		if got := gotype.Of(reflect.TypeOf(c.value)).Lender(); got != c.want {
			t.Errorf("%T: got %q, want %q", c.value, got, c.want)
		}
	}
}
