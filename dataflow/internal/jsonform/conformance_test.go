// SPDX-License-Identifier: Apache-2.0

package jsonform_test

// This file compares the form with Python's module json.

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestConformanceOfWriting(t *testing.T) {
	testbed.Long(t)
	python := conformtest.Python(t)
	simple := []conformtest.Kind{conformtest.Bool, conformtest.Int, conformtest.Uint, conformtest.Float}
	options := []conformtest.Option{
		{Text: "omitempty", For: append(simple, conformtest.String, conformtest.Map), ZeroIsNull: true},
		{Text: "omitzero", For: append(simple, conformtest.Time, conformtest.Duration), ZeroIsNull: true},
		{Text: "string", For: simple},
	}
	conformtest.Run(t, conformtest.Connector{Tag: "json", Options: options, Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
		var requests []conformtest.Request
		for _, c := range cases {
			form := jsonform.Of(gotype.Of(c.Shape.Type))
			c.Refusal = form.WriteErr
			texts := [][]byte{}
			for _, r := range c.Accepted() {
				var text []byte
				text, r.Err = form.Append(nil, r.Value)
				if r.Err == nil {
					texts = append(texts, text)
				}
			}
			requests = append(requests, conformtest.Request{"do": "read_json", "texts": texts})
		}
		for i, answer := range python.Ask(t, requests) {
			cases[i].Saw("Python", answer)
		}
	}})
}

func TestConformanceOfReading(t *testing.T) {
	testbed.Long(t)
	python := conformtest.Python(t)
	conformtest.Run(t, conformtest.Connector{Tag: "json", Reads: true, Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
		var requests []conformtest.Request
		for _, c := range cases {
			requests = append(requests, conformtest.Request{"do": "write_json", "records": c.ForText(true)})
		}
		for i, answer := range python.Ask(t, requests) {
			c := cases[i]
			form := jsonform.Of(gotype.Of(c.Shape.Type))
			c.Refusal = form.ReadErr
			records := c.Accepted()
			for j, r := range records {
				text := fmt.Sprint(answer.Value(j, len(records)))
				got := reflect.New(c.Shape.Type).Elem()
				err := form.Unmarshal([]byte(text), got, json.Unmarshal)
				switch {
				case err == nil:
					r.Read(got)
				case strings.Contains(text, "NaN") || strings.Contains(text, "Infinity"): // They are not JSON.
					r.Err = err
				default:
					r.Saw("gust", err)
				}
			}
		}
	}})
}
