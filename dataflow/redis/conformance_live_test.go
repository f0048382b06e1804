// SPDX-License-Identifier: Apache-2.0

//go:build live

package redis

// This file runs the conformance suite. Python's module json reads what the server returns for each record.

import (
	"reflect"
	"strconv"
	"testing"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
	"github.com/gust-stream/gust/internal/testbed"
)

// generated is the format JSON for a type that is only known when the test runs.
type generated struct {
	dataflow.Format[reflect.Value]

	form *jsonform.Form
}

func (g generated) CheckWriting() error { return g.form.WriteErr }

func (g generated) Append(dst []byte, v *reflect.Value) ([]byte, error) {
	return g.form.Append(dst, *v)
}

func serialOf(record reflect.Value) string { return strconv.FormatInt(record.Field(0).Int(), 10) }

func TestConformance(t *testing.T) {
	python := conformtest.Python(t)
	server, conn := start(t)
	conformtest.Run(t, conformtest.Connector{Tag: "json", Carry: func(t *testing.T, cases []*conformtest.Case) {
		t.Helper()
		var requests []conformtest.Request
		for _, c := range cases {
			store(t, server, c)
			texts := [][]byte{}
			for _, r := range c.Accepted() {
				text, err := redigo.Bytes(conn.Do("GETDEL", "c:"+serialOf(r.Value)))
				testbed.Must(t, err)
				texts = append(texts, text)
			}
			requests = append(requests, conformtest.Request{"do": "read_json", "texts": texts})
		}
		expect(t, conn, "0", "DBSIZE")
		for i, answer := range python.Ask(t, requests) {
			cases[i].Saw("Python", answer)
		}
	}})
}

// store writes the records of a case as one batch.
func store(t *testing.T, server Server, c *conformtest.Case) {
	t.Helper()
	s := Sink(server, "c", serialOf, generated{form: jsonform.Of(gotype.Of(c.Shape.Type))})
	_, c.Refusal = s.Describe()
	if c.Refusal != nil {
		return
	}
	w, err := s.Open(t.Context(), dataflow.Task{}, nil)
	testbed.Must(t, err)
	for _, r := range c.Records {
		r.Err = w.Write([]reflect.Value{r.Value}, nil)
	}
	testbed.Must(t, w.Flush(), w.Close())
}

func TestKeysWithUnexportedFieldsStayApart(t *testing.T) {
	type visit struct{ user, page string }
	type update = dataflow.Update[visit, int64]
	server, conn := start(t)
	w, err := Sink(server, "c", update.ID, dataflow.JSON[update]()).Open(t.Context(), dataflow.Task{}, nil)
	testbed.Must(t, err)
	updates := make([]update, 2)
	updates[0].Key = visit{"ann", "home"}
	updates[1].Key = visit{"bob", "home"}
	testbed.Must(t, w.Write(updates, nil), w.Flush(), w.Close())
	for _, u := range updates {
		expect(t, conn, u.Key.user, "EVAL", "return cjson.decode(redis.call('GET', KEYS[1])).key.user", 1, "c:"+u.ID())
	}
}
