// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file moves a queue past offsets that no longer have records.
//
// If compaction has removed a partition's last records, the broker keeps the empty batch that had the last one. The client passes over that
// batch and tells nobody, so the partition would seem to have a backlog for ever. A queue that has made no progress in spite of a backlog
// is therefore fetched once more, directly. It advances only over what the batches in that answer cover.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	gapsEvery = time.Second
	// probeBytes is enough for many empty batches. The broker sends a larger first batch nevertheless.
	probeBytes = 64 << 10
	// voidsToWarn is the number of answers in a row without any batch after which the consumer warns.
	voidsToWarn = 30
)

var errVoid = errors.New("the broker reports further offsets, but returns nothing for them; a source that must reach them waits until another record is written")

// stall is a queue that waits at an offset. voids counts the probes that have ended with errVoid.
type stall struct {
	next  int64
	voids int
}

func (c *Consumer) passGaps(ctx context.Context) {
	var stalls map[*Queue]stall
	for clock.Wait(ctx, gapsEvery) == nil {
		before := stalls
		stalls = map[*Queue]stall{}
		for p, q := range c.allQueues() {
			next, drained := q.Drained()
			if !drained || next >= q.End() {
				continue
			}
			s, found := before[q]
			if !found || s.next != next {
				stalls[q] = stall{next: next}
				continue
			}
			// The client and followEnds report all other errors.
			if err := q.passGap(ctx, next); errors.Is(err, errVoid) {
				s.voids++
				if s.voids%voidsToWarn == 0 {
					c.config.Warn(fmt.Errorf("read %v from the offset %d: %w", p, next, err))
				}
			}
			stalls[q] = s
		}
	}
}

// Drained reports whether Take has returned all records before the offset next, and the queue waits for more.
func (q *Queue) Drained() (next int64, drained bool) {
	q.consumer.mu.Lock()
	defer q.consumer.mu.Unlock()
	return q.next, len(q.records) == 0 && !q.stopped && !q.suspended
}

func (q *Queue) passGap(ctx context.Context, from int64) error {
	c := q.consumer
	ctx, cancel := context.WithTimeout(ctx, endsLimit)
	defer cancel()
	answer, err := fetchOnce(ctx, c.Client, q.partition, from)
	if err != nil {
		return err
	}
	next, err := gapEnd(answer, from)
	if next == from {
		return err
	}
	c.mu.Lock()
	if q.next == from {
		q.next = next
	}
	c.mu.Unlock()
	c.config.Wake()
	return nil
}

// gapEnd returns the offset after the batches of an answer if they have no record for a consumer, and otherwise from.
func gapEnd(answer *kmsg.FetchResponseTopicPartition, from int64) (int64, error) {
	if len(answer.RecordBatches) == 0 && answer.LastStableOffset > from {
		return from, errVoid
	}
	options := kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: from, IsolationLevel: kgo.ReadCommitted()}
	fetched, next := kgo.ProcessFetchPartition(options, answer, kgo.DefaultDecompressor(), nil)
	if fetched.Err != nil || len(fetched.Records) > 0 {
		return from, fetched.Err
	}
	return max(next, from), nil
}

// fetchOnce asks the leader of a partition for the batches from an offset on, and does not wait for any.
func fetchOnce(ctx context.Context, client *kgo.Client, p Partition, offset int64) (*kmsg.FetchResponseTopicPartition, error) {
	described, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &p.Topic}}}).RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	for _, t := range described.Topics {
		for _, own := range t.Partitions {
			if own.Partition != p.Number || own.Leader < 0 {
				continue
			}
			part := kmsg.NewFetchRequestTopicPartition()
			part.Partition = p.Number
			part.FetchOffset = offset
			part.PartitionMaxBytes = probeBytes
			request := kmsg.NewPtrFetchRequest()
			request.IsolationLevel = committed
			request.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, TopicID: t.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
			response, err := request.RequestWith(ctx, client.Broker(int(own.Leader)))
			if err != nil {
				return nil, err
			}
			if len(response.Topics) == 1 && len(response.Topics[0].Partitions) == 1 {
				answer := &response.Topics[0].Partitions[0]
				return answer, kerr.ErrorForCode(answer.ErrorCode)
			}
		}
	}
	return nil, errLeftOut
}
