// SPDX-License-Identifier: Apache-2.0

package files

// This file reads what Python's module csv has written.

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestConformanceOfCSV(t *testing.T) {
	testbed.Long(t)
	python := conformtest.Python(t)
	const separators = ",;\t|"
	// A cell cannot tell an empty text from null.
	allows := func(s *conformtest.Shape) bool {
		return s.Kind != conformtest.Nullable || s.Elem.Kind != conformtest.String && s.Elem.Kind != conformtest.Text
	}
	conformtest.Run(t, conformtest.Connector{Tag: "csv", Flat: true, Reads: true, Allows: allows, Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
		var requests []conformtest.Request
		for i, c := range cases {
			requests = append(requests, conformtest.Request{"do": "write_csv", "records": c.ForText(false), "separator": separators[i%4 : i%4+1]})
		}
		for i, answer := range python.Ask(t, requests) {
			c := cases[i]
			var columns []*column
			columns, c.Refusal = columnsIn(gotype.Of(c.Shape.Type), csvOptions{})
			records := c.Accepted()
			line := func(n int) []byte { return fmt.Append(nil, answer.Value(n, len(records)+1)) }
			format := csvFormat[struct{}]{separator: separators[i%4], columns: matchHeader(line(0), '\n', separators[i%4], columns).columns}
			for j, r := range records {
				got := reflect.New(c.Shape.Type).Elem()
				size, _, _ := measure(line(j+1), '\n', format.separator)
				if err := format.decode(trimLine(line(j + 1)[:size]), got); err != nil {
					r.Saw("gust", err)
				} else {
					r.Read(got)
				}
			}
		}
	}})
}
