// SPDX-License-Identifier: Apache-2.0

package bridge

// This file makes sources and sinks of named streams.

import (
	"errors"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/multilang/component"
)

// StreamSource returns a source that subscribes to a named stream, given as NAME or SITE/NAME. The subscription must list its fields, and
// decode turns a tuple with those fields into a record. The fields "_row" and "_time" have a row's number and its time.
//
// The stream's owner keeps the position, under the subscription's name or else under DATAFLOW.OPERATOR. After a rollback, the rows of the
// last few seconds may be read again. A task reads at most 16,384 rows between two committed checkpoints.
func StreamSource[T any](name string, s stream.Subscription, decode func(*component.Tuple) (T, error), options ...Option) dataflow.Source[T] {
	newSpout := func() component.Spout { return stream.NewSpout(name, s) }
	source := linkedSource(describe(name != "" && decode != nil, s.Fields, options), newSpout, decode)
	if s.Part != 0 || s.Parts != 0 {
		source.err = errors.New("the source's tasks divide the stream among themselves, so the subscription cannot have Part or Parts")
	}
	return source
}

// StreamSink returns a sink that publishes to a named stream of the job's site. encode returns the values of a record's row, which fields
// names. They must include all fields of the stream. After a rollback, some rows may be published again under new numbers.
func StreamSink[T any](name string, fields []string, encode func(T) []any, options ...Option) dataflow.Sink[T] {
	s := linkedSink(describe(name != "" && encode != nil, fields, options), func() component.Bolt { return stream.NewBolt(name) }, encode)
	s.single = "a named stream does not deduplicate, so it would receive each row twice"
	return s
}
