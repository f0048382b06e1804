// SPDX-License-Identifier: Apache-2.0

package kafka

// This file lets sources and sinks wait for the schema registry of their format.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

// Registry says how to reach a schema registry with Confluent's REST API, for the packages avro and protobuf. Only URL is required:
//
//	URL               string // its servers, separated by commas, as in "https://registry:8081"
//	CAFile            string // the certificates to trust, in PEM format; the default is the system's
//	CertFile, KeyFile string // the client's certificate and key, in PEM format
//	User              string // without a user, the password is sent as a bearer token
//	PasswordFile      string
//	Password          func() (string, error) // in place of PasswordFile
//	Headers           map[string]string // for each request, such as Confluent Cloud's target-sr-cluster and Confluent-Identity-Pool-Id
type Registry = kafkaclient.Registry

// schemaFormat is a format that uses a registry.
type schemaFormat[T any] interface {
	schemaReader
	// Check reports mistakes in its settings.
	Check() error
	// ForTopic returns the format that writes to a topic. It may block.
	ForTopic(ctx context.Context, topic string) (dataflow.Format[T], error)
}

type schemaReader interface {
	// Ready reports whether a record can be decoded or rejected without waiting. Otherwise its schema is being fetched, and the error is
	// that of the last try.
	Ready(data []byte) (bool, error)
}

// checkFormat reports the mistakes in the format of a source.
func checkFormat[T any](format dataflow.Format[T]) error {
	return errors.Join(checkSettings(format), gotype.CheckReading(format))
}

func checkSinkFormat[T any](format dataflow.Format[T]) error {
	return errors.Join(checkSettings(format), gotype.CheckWriting(format))
}

func checkSettings[T any](format dataflow.Format[T]) error {
	if format == nil {
		return errNoFormat
	}
	if f, ok := format.(schemaFormat[T]); ok {
		return f.Check()
	}
	return nil
}

// forSplit returns the format that one partition's reader uses, and the same as a schemaReader if it uses a registry.
func forSplit[T any](format dataflow.Format[T], topic string) (dataflow.Format[T], schemaReader) {
	switch f := format.(type) {
	case interface {
		ForPartition(topic string) dataflow.Format[T]
	}:
		format = f.ForPartition(topic)
	case interface{ ForSplit() dataflow.Format[T] }:
		format = f.ForSplit()
	}
	schemas, _ := format.(schemaReader)
	return format, schemas
}

func forTopic[T any](ctx context.Context, format dataflow.Format[T], topic string) (dataflow.Format[T], error) {
	if f, ok := format.(schemaFormat[T]); ok {
		return f.ForTopic(ctx, topic)
	}
	return format, nil
}

// A partition that waits for a schema looks again after schemaPoll, and reports a failure at most once in remindOfSchema.
const schemaPoll, remindOfSchema = 20 * time.Millisecond, 30 * time.Second

// awaitsSchema reports whether the partition must wait before it decodes a value.
func (s *partitionReader[T]) awaitsSchema(out *dataflow.Output[T], value []byte) bool {
	if s.schemas == nil || value == nil {
		return false
	}
	ready, err := s.schemas.Ready(value)
	if !ready {
		out.RetryAfter(schemaPoll)
	}
	if err != nil && time.Since(s.reportedAt) >= remindOfSchema {
		s.reportedAt = time.Now()
		s.report(fmt.Errorf("waiting at the offset %d of %s-%d: %w", s.current.Offset, s.current.Topic, s.current.Partition, err))
	}
	return !ready
}
