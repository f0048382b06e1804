// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"
)

func TestFieldsAndColumnsOfDifferentTypes(t *testing.T) {
	d := start(t, `CREATE TABLE t (raw bytea, whole int, count text, flag text, at text, price numeric, most float8, doc jsonb, span interval, none date)`)
	type record struct {
		Raw   *string
		Whole float64
		Count *int
		Flag  bool
		At    time.Time
		Price float32
		Most  float64
		Doc   *string
		Span  *time.Duration
		None  *time.Time
	}
	r := record{new(`\x41`), 2, new(5), true, time.Unix(1, 0).In(time.FixedZone("", 3600)), 0.1, math.Inf(1), new("[1]"), new(time.Minute), nil}
	must(t, write(t, Insert[record](d.address, "t"), r))
	d.expect("SELECT concat_ws(' ', encode(raw, 'hex'), whole, count, flag::text, at, price, most, doc, span, none) FROM t",
		"5c783431 2 5 true 1970-01-01T00:00:01Z 0.1 Infinity [1] 00:01:00")
	r.Whole = 1.5
	if err := write(t, Insert[record](d.address, "t"), r); !strings.Contains(fmt.Sprint(err), `integer: "1.5"`) {
		t.Errorf("a fraction for a column of integers: %v", err)
	}
}
