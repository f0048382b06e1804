// SPDX-License-Identifier: Apache-2.0

// This file runs queries over made-up rows.

package query

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

var trades = Schema{{"symbol", String}, {"price", Float}, {"size", Int}, {"open", Bool}}

func few() []Row {
	rows := []Row{
		{"A", 1.5, int64(1), true},
		{"B", 4.0, int64(math.MaxInt64), false},
		{"A", 2.5, nil, true},
		{"B", nil, int64(1), nil},
		{"A", 9.0, int64(-3), false},
	}
	for i := range rows {
		rows[i] = append(rows[i], int64(i), int64(1000+250*i))
	}
	return rows
}

// many returns one row for each millisecond, with sizes that cycle from 0 to 9.
func many(n int64) (rows []Row) {
	for i := range n {
		rows = append(rows, Row{fmt.Sprint("s", i), 1.0, i % 10, true, i, i})
	}
	return rows
}

func fed(t *testing.T, q Query, s Shedding, rows []Row) (r *Run, shed int64) {
	t.Helper()
	r, err := q.Start(Definition{Schema: trades, Shedding: s}, nil, rows[0].number())
	if err != nil {
		t.Fatal(err)
	}
	last := rows[len(rows)-1]
	shed = r.Feed(rows, last.number()+1)
	r.Pass(last.number()+1, last.time())
	return r, shed
}

func rest(r *Run) (rows []string) {
	r.Pass(r.next, math.MaxInt64)
	for _, row := range r.Take(math.MaxInt, math.MaxInt) {
		rows = append(rows, string(row))
	}
	return rows
}

func TestOperators(t *testing.T) {
	for _, c := range []struct {
		fields, where string
		window        time.Duration
		want          string
	}{
		{"", "_row=3", 0, `["B",null,1,null]`},
		{"price symbol", "symbol=A price>=2.5", 0, `[2.5,"A"] [9,"A"]`},
		{"_row", "size!=1", 0, `[1] [4]`},
		{"_row", `symbol>"A" open=false`, 0, `[1]`},
		{"size", "size>9223372036854775806", 0, `[9223372036854775807]`},
		{"_time", "price<4 price<=2.5", 0, `[1000] [1500]`},
		{"_time _row symbol count() count(size) sum(size)", "", time.Second, `[1000,0,"A",2,1,1] [1000,1,"B",2,2,null] [2000,4,"A",1,1,-3]`},
		{"min(price) max(price) avg(price) sum(price)", "", time.Hour, `[1.5,9,4.25,17]`},
		{"avg(size) sum(size)", "symbol=A", time.Hour, `[-1,-2]`},
	} {
		r, _ := fed(t, Query{Fields: strings.Fields(c.fields), Where: strings.Fields(c.where), Window: c.window}, Shedding{}, few())
		if got := strings.Join(rest(r), " "); got != c.want {
			t.Errorf("%v: %s", c, got)
		}
	}
}

func TestBadQueries(t *testing.T) {
	for _, q := range []Query{
		{Where: []string{""}},
		{Where: []string{"price=>1"}},
		{Where: []string{"size=1.5"}},
		{Where: []string{"size=null"}},
		{Fields: []string{"count()"}},
		{Fields: []string{"symbol", " symbol"}},
		{Fields: []string{"sum(symbol)"}, Window: time.Second},
		{Fields: []string{"exec(size)"}, Window: time.Second},
		{Window: 1},
		{Sample: 2},
		{Part: 1},
	} {
		if _, err := q.Start(Definition{Schema: trades}, nil, 0); err == nil {
			t.Errorf("%+v is taken", q)
		}
	}
}

// FuzzUngrantedFieldsChangeNothing runs a query on two streams that differ only in the name and values of their priority
// field, which is not granted. The results must be equal.
func FuzzUngrantedFieldsChangeNothing(f *testing.F) {
	for _, q := range []string{
		`{}`, `{"sample": 0.5}`, `{"fields": ["size"]}`, `{"where": ["size>3"]}`, `{"where": ["size=x"]}`, `{"window_ns": 5000000}`,
		`{"fields": ["sum(size)"], "window_ns": 5000000}`, `{"fields": ["count( size )"]}`, `{"fields": ["size", "count()"], "window_ns": 5000000}`,
	} {
		f.Add(q)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var q Query
		_ = json.Unmarshal([]byte(text), &q)
		answer := func(hidden string, sign int64) string {
			d, rows := Definition{Schema: slices.Clone(trades), Shedding: Shedding{By: ShedPriority, Field: hidden, Above: 10}}, many(50)
			d.Schema[2].Name = hidden
			for _, row := range rows {
				row[2] = sign * as[int64](row[2])
			}
			r, err := q.Start(d, []string{"symbol", "price"}, 0)
			if err != nil {
				return err.Error()
			}
			return fmt.Sprint(r.Schema, r.Feed(rows, 50), r.Resume(), rest(r))
		}
		if one, other := answer("size", 1), answer("rank", -1); one != other {
			t.Errorf("%s\n%s", one, other)
		}
	})
}

func TestAResumeLosesNothingAndChangesNothing(t *testing.T) {
	for _, q := range []Query{{Sample: 0.5}, {Fields: []string{"_time", "size", "count()"}, Window: 25 * time.Millisecond}} {
		whole, _ := fed(t, q, Shedding{}, many(60))
		want := rest(whole)
		for n := range want {
			first, _ := fed(t, q, Shedding{}, many(60))
			taken := len(first.Take(n, math.MaxInt))
			second, _ := fed(t, q, Shedding{}, many(60)[first.Resume():])
			if again := rest(second); taken+len(again) < len(want) || !slices.Equal(again, want[len(want)-len(again):]) {
				t.Fatalf("%+v after %d: %v", q, taken, again)
			}
		}
	}
}

func TestPartsShareASample(t *testing.T) {
	var all []string
	for part := range int64(3) {
		r, _ := fed(t, Query{Sample: 0.1, Part: part, Parts: 3}, Shedding{}, many(5000))
		all = append(all, rest(r)...)
	}
	r, _ := fed(t, Query{Sample: 0.1}, Shedding{}, many(5000))
	slices.Sort(all)
	if len(all) < 430 || len(all) > 570 || !slices.Equal(all, slices.Sorted(slices.Values(rest(r)))) {
		t.Errorf("the parts have %d rows", len(all))
	}
}

func TestAHugeWindowComesInParts(t *testing.T) {
	r, _ := fed(t, Query{Window: time.Hour}, Shedding{}, many(20000))
	early := len(r.Take(math.MaxInt, math.MaxInt))
	if early == 0 || r.Resume() != int64(early) || early+len(rest(r)) != 20000 {
		t.Errorf("%d groups before the window's end", early)
	}
}

func TestShedding(t *testing.T) {
	for _, c := range []struct {
		how   Shedding
		where string
		shed  int64
		want  string
	}{
		{Shedding{By: ShedPriority, Field: "size", Above: 6}, "", 24, "[8][9][18][19][28][29]"},
		{Shedding{By: ShedWindow, Window: 3 * time.Millisecond, Above: 5}, "", 24, "[0][1][2][27][28][29]"},
		{Shedding{By: ShedRandom, Above: 4}, "size=1", 0, "[1][11][21]"},
	} {
		r, shed := fed(t, Query{Fields: []string{RowField}, Where: strings.Fields(c.where)}, c.how, many(30))
		if got := strings.Join(rest(r), ""); got != c.want || shed != c.shed {
			t.Errorf("%+v: %d shed, left %s", c, shed, got)
		}
	}
	r, shed := fed(t, Query{Fields: []string{TimeField}, Window: 100 * time.Millisecond}, Shedding{By: ShedRandom, Above: 100}, many(1000))
	if tenths := rest(r); shed != 900 || len(tenths) != 10 {
		t.Errorf("%d shed at random, rows are left in %v", shed, tenths)
	}
}
