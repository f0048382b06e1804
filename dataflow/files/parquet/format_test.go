// SPDX-License-Identifier: Apache-2.0

package parquet

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
)

func TestTypesThatCannotBeWritten(t *testing.T) {
	type node struct{ Next *node }
	type day struct {
		At time.Time `parquet:",date"`
	}
	type clock struct {
		At time.Duration `parquet:",time(millisecond)"`
	}
	type optional struct {
		At time.Time `parquet:",optional"`
	}
	type twice struct {
		A, B int `parquet:"x"`
	}
	type shadowed struct {
		optional
		At int
	}
	for want, f := range map[string]interface{ Describe() (string, error) }{
		"must be structs": Format[int](), "contains itself": Format[node](), "is not exported": Format[struct{ Key struct{ user string } }](),
		"cannot be written as Parquet": Format[struct{ C chan int }](),
		"field At: the option date":    Format[day](), "needs the unit": Format[clock](), "use a *time.Time": Format[struct{ All []optional }](),
		"an embedded time.Time": Format[struct{ time.Time }](), "an interface": Format[struct{ A any }](), "use []int": Format[struct{ A *[]int }](),
		`column name "x"`: Format[twice](), `column name "At"`: Format[shadowed](),
	} {
		if _, err := f.Describe(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestValuesThatCannotBeWritten(t *testing.T) {
	type row struct {
		Plain    time.Time
		Optional time.Time `parquet:",optional"`
		Micros   time.Time `parquet:",timestamp(microsecond)"`
		Nested   map[string]struct{ At *time.Time }
		Small    int64 `parquet:",int(8)"`
		Natural  int   `parquet:",uint(64)"`
		Bare     []*int
		List     []*int `parquet:",list"`
	}
	if _, err := Format[row]().Describe(); err != nil {
		t.Fatal(err)
	}
	now, far := time.Unix(1, 0), time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
	for want, r := range map[string]row{
		"":                             {Plain: now, Micros: far, Nested: map[string]struct{ At *time.Time }{"a": {}}, Small: -128, Bare: []*int{new(1)}, List: []*int{nil}},
		"field Plain: 0001-01-01":      {},
		"field Optional: 9999":         {Plain: now, Optional: far},
		"field Nested: field At: 9999": {Plain: now, Nested: map[string]struct{ At *time.Time }{"a": {&far}}},
		"128 does not fit int(8)":      {Plain: now, Small: 128},
		"-1 does not fit uint(64)":     {Plain: now, Natural: -1},
		"field Bare: it has a nil":     {Plain: now, Bare: []*int{nil}},
	} {
		e, err := Format[row]().Begin(bufio.NewWriter(io.Discard))
		if err == nil {
			err = e.Write([]row{r})
		}
		if want == "" && err != nil || want != "" && (!errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
