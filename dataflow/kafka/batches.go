// SPDX-License-Identifier: Apache-2.0

package kafka

// This file fits a sink's batches to the limit of its topic.
//
// The client applies its limit to each record before compression, while the brokers apply theirs to the compressed batch. For a topic with
// a low limit, the client therefore keeps its default, and the writer flushes before it has produced more than the topic allows. A larger
// record thus has a batch of its own, and is accepted if it shrinks enough.

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

const (
	// defaultBatch is the lowest default that max.message.bytes has had, and minBatch is the least that the client accepts.
	defaultBatch, minBatch = 1_000_012, 512
	// A batch, a record and a header have at most so many bytes beside their data.
	batchOverhead, recordOverhead, headerOverhead = 70, 30, 10
)

// batchLimit returns the size of the largest batch that the sink may write.
func (s *sink[T]) batchLimit(ctx context.Context, client *kgo.Client) (int32, error) {
	if s.maxBatch != 0 {
		return s.maxBatch, nil
	}
	request := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: s.topic, ConfigNames: []string{"max.message.bytes", "segment.bytes"},
	}}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		if supported, unsure := kafkaclient.Supports(ctx, client, kmsg.DescribeConfigs); supported || unsure != nil {
			return 0, fmt.Errorf("read the settings of the Kafka topic %q: %w", s.topic, err)
		}
		response = new(kmsg.DescribeConfigsResponse)
	}
	var limit int32
	for _, resource := range response.Resources { // it has no settings if the ACLs deny them
		for _, setting := range resource.Configs {
			if n, err := strconv.ParseInt(*cmp.Or(setting.Value, new("")), 10, 32); err == nil && n > 0 {
				limit = min(cmp.Or(limit, maxBuffered), int32(n))
			}
		}
	}
	limit = cmp.Or(limit, defaultBatch)
	if refused := s.refused.Load(); refused != 0 && limit >= refused {
		limit = refused / 2
	}
	return max(limit, minBatch), nil
}

// flushesBatches reports whether the writer limits the batches, and not its client.
func (w *writer[T]) flushesBatches() bool { return w.sink.maxBatch == 0 && w.batch < defaultBatch }

func (w *writer[T]) clientLimit() int32 {
	if w.flushesBatches() {
		return defaultBatch
	}
	return w.batch
}

// makeRoom flushes unless a record fits one batch together with all since the last flush.
func (w *writer[T]) makeRoom(r *kgo.Record) error {
	size := sizeOf(r) + recordOverhead
	if w.unflushed > 0 && batchOverhead+w.unflushed+size > int(w.batch) {
		if err := w.Flush(); err != nil {
			return err
		}
	}
	w.unflushed += size
	return nil
}

func sizeOf(r *kgo.Record) int {
	size := len(r.Key) + len(r.Value)
	for _, header := range r.Headers {
		size += len(header.Key) + len(header.Value) + headerOverhead
	}
	return size
}

// tooLarge explains why a record was refused for its size or that of its batch. The job halts unless smaller batches can help.
func (w *writer[T]) tooLarge(r *kgo.Record, err error) error {
	switch size := sizeOf(r); {
	case batchOverhead+recordOverhead+size > int(w.batch):
		w.sink.refused.Store(0)
		return dataflow.Halt(fmt.Errorf("a record of %d bytes does not fit a batch of %d; raise the topic's max.message.bytes, "+
			"or kafka.MaxBatchBytes if the record fits once it is compressed: %w", size, w.batch, err))
	case w.sink.maxBatch != 0 || w.batch == minBatch:
		return dataflow.Halt(fmt.Errorf("the topic refuses batches of %d bytes; raise its max.message.bytes, or lower kafka.MaxBatchBytes: %w", w.batch, err))
	}
	w.sink.refused.Store(w.batch)
	return fmt.Errorf("the topic refuses batches of %d bytes; a rollback makes them smaller, and so does kafka.MaxBatchBytes: %w", w.batch, err)
}
