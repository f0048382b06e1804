// SPDX-License-Identifier: Apache-2.0

package kafkatest

// This file changes, fills and reads topics.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/testbed"
)

// CreateTopic creates a topic without a retention time, and waits until its partitions have a leader. A setting is KEY=VALUE.
func (b *Broker) CreateTopic(ctx context.Context, topic string, partitions int32, settings ...string) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: partitions, ReplicationFactor: int16(max(len(b.Nodes), 1)),
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms", Value: new("-1")}},
	}}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		request.Topics[0].Configs = append(request.Topics[0].Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	response, err := request.RequestWith(ctx, b.Client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("create the topic %s: %w", topic, err)
	}
	return b.awaitPartitions(ctx, topic, partitions)
}

// RecreateTopic deletes a topic, and creates another of the same name.
func (b *Broker) RecreateTopic(ctx context.Context, topic string, partitions int32) error {
	if err := b.DeleteTopic(ctx, topic); err != nil {
		return err
	}
	return b.CreateTopic(ctx, topic, partitions)
}

// DeleteTopic deletes a topic. The brokers may still list it for a moment.
func (b *Broker) DeleteTopic(ctx context.Context, topic string) error {
	request := &kmsg.DeleteTopicsRequest{TimeoutMillis: 60_000, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &topic}}}
	if _, err := request.RequestWith(ctx, b.Client); err != nil {
		return fmt.Errorf("delete the topic %s: %w", topic, err)
	}
	b.Client.PurgeTopicsFromClient(topic)
	return nil
}

// GrowTopic raises the number of a topic's partitions.
func (b *Broker) GrowTopic(ctx context.Context, topic string, partitions int32) error {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: partitions}}
	response, err := request.RequestWith(ctx, b.Client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("add partitions to %s: %w", topic, err)
	}
	return b.awaitPartitions(ctx, topic, partitions)
}

func (b *Broker) awaitPartitions(ctx context.Context, topic string, count int32) error {
	return testbed.Await(ctx, "the partitions of "+topic, 20*time.Millisecond, func() (bool, error) {
		for _, node := range b.Nodes { // each learns of the change by itself
			if found, err := describe(ctx, node.Client.SeedBrokers()[0], topic); err != nil || len(found.Partitions) != int(count) {
				return false, node.Ended()
			}
		}
		bounds, err := b.bounds(ctx, topic)
		return err == nil && len(bounds) == int(count), b.Ended()
	})
}

func describe(ctx context.Context, from kmsg.Requestor, topic string) (*kmsg.MetadataResponseTopic, error) {
	response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}).RequestWith(ctx, from)
	if err != nil {
		return nil, err
	}
	found := &response.Topics[0]
	slices.SortFunc(found.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) })
	return found, kerr.ErrorForCode(found.ErrorCode)
}

func (b *Broker) bounds(ctx context.Context, topic string) (map[kafkaclient.Partition]kafkaclient.Bounds, error) {
	all, err := kafkaclient.Partitions(ctx, b.Client, []string{topic})
	if err != nil {
		return nil, err
	}
	var partitions []kafkaclient.Partition
	for p := range all {
		partitions = append(partitions, p)
	}
	return kafkaclient.BoundsOf(ctx, b.Client, partitions)
}

// DeleteRecords removes the records of a partition before an offset, as retention does.
func (b *Broker) DeleteRecords(ctx context.Context, topic string, partition int32, before int64) error {
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{
		Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: before}},
	}}
	response, err := request.RequestWith(ctx, b.Client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// Produce appends records with the given values to a partition. It has a client of its own, because Client would not notice new partitions.
func (b *Broker) Produce(ctx context.Context, topic string, partition int32, values ...string) error {
	client, err := b.newClient()
	if err != nil {
		return err
	}
	defer client.Close()
	records := make([]*kgo.Record, len(values))
	for i, value := range values {
		records[i] = &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

// ReadCommitted returns the records that a consumer with isolation.level=read_committed can see now. Those of a transaction appear a
// moment after its commit has returned.
func (b *Broker) ReadCommitted(ctx context.Context, topic string) ([]*kgo.Record, error) {
	bounds, err := b.bounds(ctx, topic)
	if err != nil {
		return nil, err
	}
	var all []*kgo.Record
	for p, within := range bounds {
		for offset := within.First; offset < within.End; {
			if err := kafkaclient.Retry(ctx, func(ctx context.Context) error {
				fetched, next, err := b.fetch(ctx, p, offset)
				if err == nil {
					all, offset = append(all, fetched...), next
				}
				return err
			}); err != nil {
				return nil, fmt.Errorf("read %v: %w", p, err)
			}
		}
	}
	return all, nil
}

// fetch sends one request. Unlike a consumer, it also returns the offset after aborted records.
func (b *Broker) fetch(ctx context.Context, p kafkaclient.Partition, offset int64) ([]*kgo.Record, int64, error) {
	topic, err := describe(ctx, b.Client, p.Topic)
	if err != nil {
		return nil, 0, err
	}
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.FetchOffset, part.PartitionMaxBytes = p.Number, offset, 8<<20
	request := kmsg.NewPtrFetchRequest()
	request.IsolationLevel = 1
	request.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, TopicID: topic.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	response, err := request.RequestWith(ctx, b.Client.Broker(int(topic.Partitions[p.Number].Leader)))
	if err != nil {
		return nil, 0, err
	}
	if len(response.Topics) == 0 {
		return nil, 0, fmt.Errorf("the answer has no topic, and the error code %d", response.ErrorCode)
	}
	options := kgo.ProcessFetchPartitionOpts{Offset: offset, IsolationLevel: kgo.ReadCommitted(), Topic: p.Topic, Partition: p.Number}
	fetched, next := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
	return fetched.Records, next, fetched.Err
}
