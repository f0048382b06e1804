// SPDX-License-Identifier: Apache-2.0

package flow

// This file reads a topic with the Kafka client alone, which no dataflow can do for less.

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/internal/kafkaclient"
)

// Floor fetches a number of records from the two partitions of a topic, and decodes none. Its client has the settings of a source's.
func Floor(ctx context.Context, brokers, topic string, records int64) error {
	consumer, err := kafkaclient.NewConsumer(kafkaclient.ConsumerConfig{Cluster: kafkaclient.Cluster{Brokers: brokers}, Recycle: true})
	if err != nil {
		return err
	}
	defer consumer.Close()
	if err := consumer.Link.Probe(ctx); err != nil {
		return err
	}
	first := kgo.NewOffset().At(0)
	consumer.Client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: first, 1: first}})
	for records > 0 {
		fetches := consumer.Client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("fetch from %s: %w", topic, err)
		}
		records -= int64(fetches.NumRecords())
		fetches.EachRecord((*kgo.Record).Recycle)
	}
	return nil
}
