// SPDX-License-Identifier: Apache-2.0

package kafka

// This file defines clusters, records and options.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

// Cluster says how to reach a Kafka cluster. It has these fields, of which only Brokers is required:
//
//	Brokers           string // some of the brokers as HOST:PORT, separated by commas
//	TLS               bool
//	CAFile            string // the certificates to trust, in PEM format; the default is the system's
//	CertFile, KeyFile string // the client's certificate and key, in PEM format
//	Mechanism         string // for SASL: "PLAIN", "SCRAM-SHA-256" or "SCRAM-SHA-512"
//	User              string
//	PasswordFile      string
//	Password          func() (string, error) // in place of PasswordFile
//	SASL              sasl.Mechanism // any other mechanism of franz-go, such as those of dataflow/kafka/oauth and dataflow/kafka/kerberos
//
// The files must exist on each worker's machine. The password is read again for each connection.
type Cluster = kafkaclient.Cluster

// Brokers returns a cluster without TLS and SASL. addresses lists some of its brokers as HOST:PORT, separated by commas.
func Brokers(addresses string) Cluster { return Cluster{Brokers: addresses} }

// Record is a Kafka record with a decoded value.
type Record[T any] struct {
	// Topic, Partition and Offset say where a source has read the record. A sink ignores them.
	Topic     string
	Partition int32
	Offset    int64
	// Time is the record's timestamp. If it is zero, a sink uses the time of writing.
	Time time.Time `parquet:",timestamp(microsecond)"`
	// Key chooses the partition in a sink, in the same way as in Java's producer. Records with a nil key are spread over all partitions.
	Key     []byte
	Headers []Header
	Value   T
	// Tombstone says that the record has no value, which deletes its key from a compacted topic.
	Tombstone bool
}

// Header is a header of a record.
type Header struct {
	Key   string
	Value []byte
}

// SourceOption configures a source.
type SourceOption struct{ apply func(*sourceOptions) error }

type sourceOptions struct {
	// start is a time in milliseconds, or kafkaclient.Earliest or kafkaclient.Latest.
	start                int64
	group                string
	discover             time.Duration
	bounded, skipRemoved bool
	skipTombstones       bool
}

func startAt(start int64) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if o.start != kafkaclient.Earliest {
			return errors.New("only one of FromLatest and FromTime may be given")
		}
		o.start = start
		return nil
	}}
}

// FromLatest starts a new job at the end of each partition. The default is the beginning. The job takes a checkpoint before it reads, always
// continues from there, and reads partitions that are added later from their beginning.
func FromLatest() SourceOption { return startAt(kafkaclient.Latest) }

// FromTime is like [FromLatest], but starts each partition at its first record whose timestamp is t or later, or else at its end.
func FromTime(t time.Time) SourceOption { return startAt(max(t.UnixMilli(), 0)) }

// Group commits the offsets of each checkpoint to a consumer group, so that Kafka's tools can show the lag. The source never reads them,
// and no other consumer may use the group.
func Group(id string) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if o.group = id; id == "" {
			return errors.New("the ID given to Group is empty")
		}
		return nil
	}}
}

// Bounded ends the source at the offsets that the partitions have when the job first starts.
func Bounded() SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		o.bounded = true
		return nil
	}}
}

// Discover sets the interval at which the source looks for new partitions. The default is 10 seconds. With 0 it looks only when a task
// starts, which a dataflow with two replicas requires.
func Discover(interval time.Duration) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if o.discover = interval; interval < 0 {
			return fmt.Errorf("the interval given to Discover, %v, is negative", interval)
		}
		return nil
	}}
}

// SkipRemoved continues at the beginning of a partition that no longer has the next offset, and logs a warning. By default the job halts,
// because records have been lost: retention has removed them, or the topic was truncated or created again. A truncated partition
// continues where it was cut. A source with a pattern also continues without a topic that has been deleted.
func SkipRemoved() SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		o.skipRemoved = true
		return nil
	}}
}

// SkipTombstones leaves out the records that have no value, which delete their keys from a compacted topic. By default, [RecordSource] marks
// them, and [Source] passes nil to its format and logs a warning. JSON rejects such a record, and Text reads it as "".
func SkipTombstones() SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		o.skipTombstones = true
		return nil
	}}
}

// SinkOption configures a sink.
type SinkOption struct{ apply func(*sinkOptions) error }

type sinkOptions struct {
	atOnce, skipExpired bool
	prefix              string
	timeout             time.Duration
	maxBatch            int32
}

// MaxBatchBytes limits a batch of records, and so each record, before compression. By default, batches fit the topic's max.message.bytes,
// up to 16 MiB, and a record of up to 1 MB needs to fit only once it is compressed. A sink that may not read that setting begins with 1 MB,
// and halves it at each rollback that a refused batch causes.
func MaxBatchBytes(n int) SinkOption {
	return SinkOption{func(o *sinkOptions) error {
		if o.maxBatch = int32(n); n < minBatch || n > maxBuffered {
			return fmt.Errorf("MaxBatchBytes is %d, but must be from %d to %d", n, minBatch, maxBuffered)
		}
		return nil
	}}
}

// AtOnce writes records immediately and without transactions. After a rollback, some of them are written again.
func AtOnce() SinkOption {
	return SinkOption{func(o *sinkOptions) error {
		o.atOnce = true
		return nil
	}}
}

// TransactionTimeout sets the time after which Kafka aborts a transaction. A job that fails during a checkpoint must run again within
// that time. The default is 15 minutes, which is also the default of the brokers' limit, transaction.max.timeout.ms.
func TransactionTimeout(d time.Duration) SinkOption {
	return SinkOption{func(o *sinkOptions) error {
		if o.timeout = d; d < time.Second || d > 24*24*time.Hour {
			return fmt.Errorf("TransactionTimeout is %v, but must be from 1 second to 24 days", d)
		}
		return nil
	}}
}

// TransactionalIDPrefix sets the beginning of the sink's transactional IDs. The default is "gust". The rest is derived from the names of
// the job, the sink and the topic, and from [dataflow.Task.JobID], so a prefix is needed mainly to match the brokers' ACLs.
func TransactionalIDPrefix(prefix string) SinkOption {
	return SinkOption{func(o *sinkOptions) error {
		if o.prefix = prefix; prefix == "" || len(prefix) > 200 {
			return errors.New("TransactionalIDPrefix must have from 1 to 200 bytes")
		}
		return nil
	}}
}

// SkipExpired logs a warning and continues if Kafka refuses to commit the transaction of a checkpoint, whose records may then be missing
// from the topic. By default the job halts.
func SkipExpired() SinkOption {
	return SinkOption{func(o *sinkOptions) error {
		o.skipExpired = true
		return nil
	}}
}

// reporter returns a function that logs a problem which a task survives, and on a cluster also shows it as an error of the stage.
func reporter(ctx context.Context, task dataflow.Task) func(error) {
	report := ambient.From(ctx).Report
	return func(err error) {
		if task.Log.Warn("continuing in spite of a problem with Kafka", zap.Error(err)); report != nil {
			report(err)
		}
	}
}
