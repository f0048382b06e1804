// SPDX-License-Identifier: Apache-2.0

package parquet

// Tests of the jobs whose JSON would lose fields within an interface.

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
)

// datedVisit has the method MarshalJSON of its time, which leaves the page out.
type datedVisit struct {
	time.Time
	Page string
}

// boxedVisit can cross workers, although it has an interface.
type boxedVisit struct {
	Details any `parquet:",json"`
}

func (boxedVisit) MarshalBinary() ([]byte, error) { return nil, nil }

func (b *boxedVisit) UnmarshalBinary([]byte) error {
	b.Details = datedVisit{Page: "home"}
	return nil
}

func TestEveryWriterOfJSONStopsBeforeItLosesFields(t *testing.T) {
	type stream = dataflow.Stream[boxedVisit]
	encode := func(b boxedVisit) ([]byte, error) { return dataflow.JSON[boxedVisit]().Append(nil, &b) }
	own := dataflow.Func(func(b boxedVisit) error {
		_, err := encode(b)
		return err
	})
	for name, write := range map[string]func(stream){
		"lines":      func(s stream) { dataflow.To(s, "out", files.Sink(t.TempDir(), dataflow.JSON[boxedVisit]())) },
		"Parquet":    func(s stream) { dataflow.To(s, "out", files.FileSink(t.TempDir(), Format[boxedVisit]())) },
		"own sink":   func(s stream) { dataflow.To(s, "out", own) },
		"a function": func(s stream) { dataflow.Discard(dataflow.TryMap(s, encode)) },
	} {
		df := jobtest.New("visits")
		write(dataflow.From(df, "in", dataflow.Slice([]boxedVisit{{datedVisit{Page: "home"}}, {datedVisit{Page: "cart"}}})))
		if err := df.Run(t.Context(), dataflow.RunOptions{}); !strings.Contains(fmt.Sprint(err), "give that field a name") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
