// SPDX-License-Identifier: Apache-2.0

package postgres

// This file describes sinks.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// Insert adds a row for each record. The rows become visible when a checkpoint is committed. table is written as in SQL, and may have a
// schema. A record that the table refuses halts the job. The sink has one task.
func Insert[T any](server Server, table string) dataflow.Sink[T] {
	return newSink[T](server, table, nil)
}

// Upsert is like [Insert], but replaces the other columns of a row that has the same values in the key's columns. Those need a primary key
// or a unique constraint. Of several records with one key, the one that reaches the sink last stays. Records that the table accepts one
// by one are also accepted together.
func Upsert[T any](server Server, table string, key ...string) dataflow.Sink[T] {
	s := newSink[T](server, table, slices.Clone(key))
	if len(key) == 0 {
		s.err = errors.Join(s.err, errors.New("an upsert needs the columns of a key"))
	}
	for _, name := range key {
		if s.err == nil && !slices.Contains(s.target.Columns, name) {
			s.err = fmt.Errorf("the key has the column %q, but the records have only %s", name, strings.Join(s.target.Columns, ", "))
		}
	}
	return s
}

type sink[T any] struct {
	server  Server
	target  target
	columns []gotype.Field
	err     error
}

func newSink[T any](server Server, table string, key []string) *sink[T] {
	return sinkOf[T](gotype.For[T](), server, table, key)
}

func sinkOf[T any](record *gotype.Type, server Server, table string, key []string) *sink[T] {
	s := &sink[T]{server: server, target: target{Table: table, Key: key}}
	s.columns, s.err = columnsOf(record)
	for _, c := range s.columns {
		s.target.Columns = append(s.target.Columns, c.Name)
	}
	if server.URL == "" || table == "" {
		s.err = errors.Join(s.err, errors.New("the URL of the server and the name of the table must not be empty"))
	}
	s.err = errors.Join(s.err, server.check())
	return s
}

// Describe asks for one task, because two open transactions could wait for each other's rows, and neither ends before the checkpoint.
func (s *sink[T]) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "postgres", Tasks: 1, MaxTasks: 1, Transactional: true}, s.err
}

func (s *sink[T]) Open(ctx context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[T], error) {
	conn, user, err := s.server.connect(ctx)
	if err != nil {
		return nil, err
	}
	ctx, interrupt := context.WithCancel(ctx)
	w := &writer[T]{ctx: ctx, conn: conn, user: user, interrupt: interrupt, sink: s}
	if err := w.open(task, handle); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}
