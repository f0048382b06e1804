// SPDX-License-Identifier: Apache-2.0

package kafka

// This file describes a source and lists its partitions.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

// Source reads the values of one or more topics, whose names are separated by commas. topics may also be a regular expression between slashes,
// such as "/orders-.*/", which must match a whole name. Each partition is a split, named as in "orders-3".
// The records' timestamps are their event times if the source has the option [dataflow.OutOfOrderness].
func Source[T any](cluster Cluster, topics string, format dataflow.Format[T], options ...SourceOption) dataflow.Source[T] {
	s := newSource[T](cluster, topics, checkFormat(format), options)
	s.formatFor = func(topic string, _ **kgo.Record) (dataflow.Format[T], schemaReader) { return forSplit(format, topic) }
	return s
}

// RecordSource is like [Source], but also provides each record's key, headers, timestamp and offset.
func RecordSource[T any](cluster Cluster, topics string, format dataflow.Format[T], options ...SourceOption) dataflow.Source[Record[T]] {
	s := newSource[Record[T]](cluster, topics, checkFormat(format), options)
	s.formatFor = func(topic string, current **kgo.Record) (dataflow.Format[Record[T]], schemaReader) {
		value, schemas := forSplit(format, topic)
		return recordFormat[T]{value, current}, schemas
	}
	s.marksTombstones = true
	return s
}

type source[T any] struct {
	sourceOptions

	cluster Cluster
	topics  []string
	// formatFor returns the format of one split. *current is the record whose value is being decoded.
	formatFor       func(topic string, current **kgo.Record) (dataflow.Format[T], schemaReader)
	marksTombstones bool
	err             error

	// mu guards the last list of partitions, which the tasks of a process share.
	mu     sync.Mutex
	listed []dataflow.Split
	when   time.Time
	// latest has the position that FromLatest has chosen for each partition, until a checkpoint has it.
	latest sync.Map
}

func newSource[T any](cluster Cluster, topics string, formatErr error, options []SourceOption) *source[T] {
	s := &source[T]{cluster: cluster, topics: kafkaclient.Topics(topics)}
	s.start, s.discover = kafkaclient.Earliest, -1
	s.err = errors.Join(kafkaclient.Check(cluster), kafkaclient.CheckSelection(s.topics), formatErr)
	for _, option := range options {
		if option.apply != nil {
			s.err = errors.Join(s.err, option.apply(&s.sourceOptions))
		}
	}
	switch {
	case s.bounded && s.discover > 0:
		s.err = errors.Join(s.err, errors.New("a source cannot have both Bounded and Discover"))
	case s.bounded:
		s.discover = 0
	case s.discover < 0:
		s.discover = 10 * time.Second
	}
	return s
}

var errNoFormat = errors.New("the format is nil")

func (s *source[T]) Describe() (dataflow.SourceInfo, error) {
	info := dataflow.SourceInfo{Kind: "kafka", Timestamps: true, Discover: s.discover, StartsAtPresent: s.start == kafkaclient.Latest}
	switch {
	case s.start == kafkaclient.Latest:
		info.Nondeterministic = "it starts at the latest offsets"
	case s.bounded:
		info.Nondeterministic = "it ends at the offsets that the partitions have when it starts"
	case s.skipRemoved:
		info.Nondeterministic = "it may skip records"
	case s.discover > 0:
		info.Nondeterministic = "it looks for new partitions, which kafka.Discover(0) turns off"
	}
	return info, s.err
}

// Splits returns the last list if that is recent, so that the tasks of a process share one request.
func (s *source[T]) Splits(ctx context.Context) ([]dataflow.Split, error) {
	s.mu.Lock()
	listed, due := s.listed, s.discover > 0 && time.Since(s.when) >= s.discover/2
	if due {
		s.when = time.Now()
	}
	s.mu.Unlock()
	if listed != nil && !due {
		return slices.Clone(listed), nil
	}
	link, err := kafkaclient.NewLink(s.cluster)
	if err != nil {
		return nil, err
	}
	defer link.Close()
	if err := link.Probe(ctx); err != nil {
		return nil, err
	}
	client, err := link.NewClient()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	partitions, err := kafkaclient.Partitions(ctx, client, s.topics)
	if err != nil {
		return nil, err
	}
	return slices.Clone(s.remember(partitions)), nil
}

func (s *source[T]) remember(partitions map[kafkaclient.Partition]kafkaclient.TopicID) []dataflow.Split {
	splits := make([]dataflow.Split, 0, len(partitions))
	for p := range partitions {
		splits = append(splits, dataflow.Split{ID: p.String(), Number: p.Rank()})
	}
	slices.SortFunc(splits, compareSplits)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listed, s.when = splits, time.Now()
	return splits
}

func compareSplits(a, b dataflow.Split) int { return strings.Compare(a.ID, b.ID) }

// recordFormat decodes a value, and adds the other parts of the current record.
type recordFormat[T any] struct {
	value   dataflow.Format[T]
	current **kgo.Record
}

func (f recordFormat[T]) Decode(data []byte, into *Record[T]) error {
	r := *f.current
	into.Topic, into.Partition, into.Offset, into.Time, into.Key = r.Topic, r.Partition, r.Offset, r.Timestamp, bytes.Clone(r.Key)
	for _, header := range r.Headers {
		into.Headers = append(into.Headers, Header{header.Key, bytes.Clone(header.Value)})
	}
	if into.Tombstone = data == nil; into.Tombstone {
		return nil
	}
	return f.value.Decode(data, &into.Value)
}

func (f recordFormat[T]) Append(dst []byte, r *Record[T]) ([]byte, error) {
	return f.value.Append(dst, &r.Value)
}

const tombstoneAdvice = "add the option kafka.SkipTombstones, or check Record.Tombstone of kafka.RecordSource"

// tombstoneFormat decodes a record without a value.
type tombstoneFormat[T any] struct{ dataflow.Format[T] }

// ExplainRejection is called by dataflow.Output.Decode.
func (tombstoneFormat[T]) ExplainRejection(err error) error {
	return fmt.Errorf("it is a tombstone, which has no value (%w); %s", err, tombstoneAdvice)
}
