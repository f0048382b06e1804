// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file has examples of building a dataflow.

import (
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

func ExampleFrom() {
	type line struct {
		Time time.Time
		Text string
	}
	show := dataflow.Func(func(v string) error { _, err := fmt.Println(v); return err })

	df := dataflow.New("words")
	lines := dataflow.From(df, "lines", dataflow.Slice([]line{{time.Unix(1, 0), "to be or not"}}),
		dataflow.EventTime(func(l line) time.Time { return l.Time }, 2*time.Second))
	words := dataflow.FlatMap(lines, func(l line, emit func(string)) {
		for word := range strings.FieldsSeq(l.Text) {
			emit(word)
		}
	}).Named("split")
	dataflow.To(words, "out", show)
	dataflow.To(dataflow.Map(dataflow.Late(lines), func(l line) string { return "late: " + l.Text }).Named("describe"), "late", show)

	plan, err := df.Build()
	if err != nil {
		panic(err)
	}
	fmt.Print(plan)
	// Output:
	// lines, split, describe (tasks: 1) -> out, late
	// out (tasks: 1)
	// late (tasks: 1)
}

func ExampleDataflow_Build() {
	df := dataflow.New("numbers")
	df.Workers = 0
	dataflow.From(df, "in", dataflow.Slice([]int{1, 2, 3}))
	_, err := df.Build()
	fmt.Println(err)
	// Output:
	// dataflow "numbers" is not valid:
	// Workers is 0, but must be at least 1
	// operator "in": its output leads nowhere; pass the stream to To, to another operator or to Discard
}
