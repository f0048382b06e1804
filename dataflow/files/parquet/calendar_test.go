// SPDX-License-Identifier: Apache-2.0

package parquet

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/dataflow/files"
)

func TestCalendarWindowsKeepTheirDates(t *testing.T) {
	london, err := time.LoadLocation("Europe/London")
	if err != nil {
		t.Fatal(err)
	}
	type row struct {
		Day, Other time.Time `parquet:",date"`
		Clock      string
	}
	dir := t.TempDir()
	df := dataflow.New("test")
	in := dataflowtest.NewInput[int]()
	keys := dataflow.KeyBy(dataflow.From(df, "in", in), func(int) int { return 0 })
	days := dataflow.Aggregate(keys, "days", dataflow.Days(london), dataflow.Count[int]())
	dataflow.To(dataflow.Map(days, func(r dataflow.Result[int, int64]) row {
		if r.Start.Location() != time.UTC || r.End.Location() != time.UTC { // The operator == and maps compare locations too.
			t.Errorf("the window is in %v", r.Start.Location())
		}
		return row{r.Start, r.Start.Add(time.Minute), r.Start.Format("2 15:04 MST")}
	}), "out", files.FileSink(dir, Format[row]()))
	job := dataflowtest.Start(t, df)
	for day := 29; day <= 30; day++ { // Summer time begins on the first of them.
		in.SendAt(time.Date(2026, 3, day, 12, 0, 0, 0, time.UTC), 0)
	}
	in.Mark(time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC))
	job.Drain()
	type stored struct {
		Day, Other int32 `parquet:",date"`
		Clock      string
	}
	var got []string
	paths, _ := filepath.Glob(dir + "/part-*")
	for _, path := range paths {
		rows, err := parquet.ReadFile[stored](path)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range rows {
			if r.Other != 20541 { // A time that is no bound has its own date, 29 March.
				t.Errorf("got %+v", r)
			}
			got = append(got, fmt.Sprint(time.Unix(int64(r.Day)*86400, 0).UTC().Day(), " begins on ", r.Clock))
		}
	}
	slices.Sort(got)
	if want := []string{"29 begins on 29 00:00 UTC", "30 begins on 29 23:00 UTC"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
