// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file gives records an identity that is derived from their contents.

import (
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// Identified is a record with the identity that [Identify] has given it.
type Identified[T any] struct {
	Identity string `json:"id"`
	Value    T      `json:"value"`
}

// ID returns the identity, like [Result.ID].
func (r Identified[T]) ID() string { return r.Identity }

// Identify gives an identity to records that have none, such as the results of a join, for a sink that writes each record only once.
// The identity consists of the name, the event time, a hash of the record and a number that tells equal records apart. It is the same after
// a rollback and in both replicas, provided that the operators before it produce the same records, in whatever order.
//
// The input needs event time. Each record is stored until its millisecond is complete, which delays no result of a window.
func Identify[T any](s Stream[T], name string) Stream[Identified[T]] {
	c, err := codec.For[T]()
	encoder := addStateless(s, "Identify")
	encodings := transform(encoder, s, func(*task) func([]T, []string) error {
		var data []byte
		return func(values []T, results []string) (err error) {
			for i := range values {
				if data, err = c.AppendCanonical(data[:0], &values[i]); err != nil {
					return fmt.Errorf("operator %q: encode a record: %w", name, err)
				}
				results[i] = string(data)
			}
			return nil
		}
	})

	b, byContents := newKeyedBuilder[string](name), KeyBy(encodings, func(encoding string) string { return encoding })
	b.checks.fail(err)
	counts := aggregate(b, byContents, Tumbling(time.Millisecond), "identities of "+c.Signature, keyed.Count[string](), func(n int64) int64 { return n })

	var out Stream[Identified[T]]
	decoder := addStateless(counts, "Identify")
	fuse(decoder, counts, func(t *task) graph.Consumer[Result[string, int64]] { return identifier(c, emitter(t, out)) })
	out = outputOf[Identified[T]](decoder)
	return out
}

// identifier returns the consumer that turns the count of an encoding into that many records. Destinations store the identities, so their
// form never changes.
func identifier[T any](c codec.Codec[T], emit graph.Consumer[Identified[T]]) graph.Consumer[Result[string, int64]] {
	const hashLength = 16
	length := batchLength[Identified[T]]()
	var results records[Identified[T]]
	var record Identified[T]
	return func(counts []Result[string, int64], times []int64) error {
		for i := range counts {
			data := []byte(counts[i].Key)
			if _, err := c.Decode(data, &record.Value); err != nil {
				return fmt.Errorf("operator %q: decode a record: %w", counts[i].Operator, err)
			}
			hash := sha256.Sum256(data)
			for n := range counts[i].Value {
				record.Identity = fmt.Sprintf("%s/%d/%x/%d", counts[i].Operator, times[i], hash[:hashLength], n)
				if results.add(&record, times[i]); len(results.values) < length {
					continue
				}
				if err := results.drain(emit); err != nil {
					return err
				}
			}
		}
		return results.drain(emit)
	}
}
