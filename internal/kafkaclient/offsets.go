// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file asks the brokers for partitions and offsets.

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Partition names a partition.
type Partition struct {
	Topic  string
	Number int32
}

// String returns Kafka's notation, such as "orders-3".
func (p Partition) String() string { return p.Topic + "-" + strconv.Itoa(int(p.Number)) }

// Rank chooses the task that reads the partition, modulo the number of tasks. It is consecutive within a topic, and must never change.
func (p Partition) Rank() uint64 {
	return uint64(crc32.ChecksumIEEE([]byte(p.Topic))) + uint64(p.Number)
}

// TopicID distinguishes a topic from an earlier one of the same name. It is zero if the brokers are too old to have one.
type TopicID = [16]byte

// Partitions returns the partitions of the topics, with the topics' IDs. A topic that does not exist is an error, and so is a pattern
// that matches none. Kafka's internal topics match no pattern.
func Partitions(ctx context.Context, client *kgo.Client, topics []string) (map[Partition]TopicID, error) {
	request := kmsg.NewPtrMetadataRequest()
	pattern, err := patternOf(topics)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(topics) && pattern == nil; i++ {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topics[i]})
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("connect to Kafka: %w", err)
	}
	found := map[Partition]TopicID{}
	for _, t := range response.Topics {
		if t.Topic == nil || pattern != nil && (t.IsInternal || !pattern.MatchString(*t.Topic)) {
			continue
		}
		if err := kerr.ErrorForCode(t.ErrorCode); errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil, fmt.Errorf("the Kafka topic %q does not exist", *t.Topic)
		} else if err != nil {
			return nil, fmt.Errorf("describe the Kafka topic %q: %w", *t.Topic, err)
		}
		for _, p := range t.Partitions {
			found[Partition{*t.Topic, p.Partition}] = t.TopicID
		}
	}
	if pattern != nil && len(found) == 0 {
		return nil, fmt.Errorf("no Kafka topic that this user may describe matches %s", topics[0])
	}
	return found, nil
}

// These values ask [Offsets] for the first offset of a partition, and for the end of what is committed.
const (
	Earliest = -2
	Latest   = -1
)

// The isolation levels of a request.
const uncommitted, committed = 0, 1

var errLeftOut = errors.New("the brokers left out a partition")

// Offsets returns the offset of each partition's first record from a time on, in milliseconds since the Unix epoch, or -1 if there is none.
// Together with an error, it returns the offsets that it did get.
func Offsets(ctx context.Context, client *kgo.Client, partitions []Partition, at int64) (map[Partition]int64, error) {
	return listOffsets(ctx, client, partitions, at, committed)
}

func listOffsets(ctx context.Context, client *kgo.Client, partitions []Partition, at int64, isolation int8) (map[Partition]int64, error) {
	offsets := map[Partition]int64{}
	if len(partitions) == 0 {
		return offsets, nil
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolation
	for topic, numbers := range byTopic(partitions) {
		t := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for _, number := range numbers {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = number, at
			t.Partitions = append(t.Partitions, p)
		}
		request.Topics = append(request.Topics, t)
	}
	response, err := request.RequestWith(ctx, client)
	if response != nil {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					offsets[Partition{t.Topic, p.Partition}] = p.Offset
				} else {
					err = fmt.Errorf("%v: %w", Partition{t.Topic, p.Partition}, kerr.ErrorForCode(p.ErrorCode))
				}
			}
		}
	}
	if err == nil && len(offsets) < len(partitions) {
		err = errLeftOut
	}
	if err != nil {
		return offsets, fmt.Errorf("list offsets: %w", err)
	}
	return offsets, nil
}

// Bounds are the offsets that a partition has: from First up to, but not including, High. Those from End on wait for an open
// transaction.
type Bounds struct{ First, End, High int64 }

// ErrOutOfRange says that a partition does not have the offset at which it should be read.
var ErrOutOfRange = errors.New("records have been lost to retention, a truncation or a deletion")

// Check returns an error that wraps [ErrOutOfRange] if reading cannot continue at offset.
func (b Bounds) Check(p Partition, offset int64) error {
	if offset < b.First || offset > b.High {
		return fmt.Errorf("the next offset of %v is %d, but the partition begins at %d and ends at %d: %w", p, offset, b.First, b.High, ErrOutOfRange)
	}
	return nil
}

// BoundsOf returns the bounds of the partitions. It waits for those that are changing their leader.
func BoundsOf(ctx context.Context, client *kgo.Client, partitions []Partition) (map[Partition]Bounds, error) {
	bounds := map[Partition]Bounds{}
	return bounds, Retry(ctx, func(ctx context.Context) error {
		firsts, err := Offsets(ctx, client, partitions, Earliest)
		if err != nil {
			return err
		}
		ends, err := Offsets(ctx, client, partitions, Latest)
		if err != nil {
			return err
		}
		highs, err := listOffsets(ctx, client, partitions, Latest, uncommitted)
		for p, end := range ends {
			bounds[p] = Bounds{firsts[p], max(firsts[p], end), highs[p]}
		}
		return err
	})
}

// Committed returns the offsets that a group has committed. It leaves out the partitions that have none.
func Committed(ctx context.Context, client *kgo.Client, group string, partitions []Partition) (map[Partition]Position, error) {
	offsets := map[Partition]Position{}
	if len(partitions) == 0 {
		return offsets, nil
	}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = group
	for topic, numbers := range byTopic(partitions) {
		request.Topics = append(request.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic, Partitions: numbers})
	}
	err := Retry(ctx, func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					return err
				}
				if p.Offset >= 0 {
					offsets[Partition{t.Topic, p.Partition}] = Position{p.Offset, p.LeaderEpoch, topicOfNote(p.Metadata)}
				}
			}
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
	if err != nil {
		return nil, fmt.Errorf("read the offsets of the group %q: %w", group, err)
	}
	return offsets, nil
}

// Commit stores offsets for a group without joining it. The brokers refuse that while the group has members.
func Commit(ctx context.Context, client *kgo.Client, group string, offsets map[Partition]Position) error {
	if len(offsets) == 0 {
		return nil
	}
	topics := map[string][]kmsg.OffsetCommitRequestTopicPartition{}
	for partition, at := range offsets {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.LeaderEpoch, p.Metadata = partition.Number, at.Next, at.Epoch, new(topicNote+hex.EncodeToString(at.Topic[:]))
		topics[partition.Topic] = append(topics[partition.Topic], p)
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = group
	for topic, partitions := range topics {
		request.Topics = append(request.Topics, kmsg.OffsetCommitRequestTopic{Topic: topic, Partitions: partitions})
	}
	response, err := request.RequestWith(ctx, client)
	if err == nil {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode != 0 {
					err = kerr.ErrorForCode(p.ErrorCode)
				}
			}
		}
	}
	if errors.Is(err, kerr.UnknownMemberID) {
		return fmt.Errorf("commit offsets: other consumers are using the group %q: %w", group, err)
	} else if err != nil {
		return fmt.Errorf("commit offsets to the group %q: %w", group, err)
	}
	return nil
}

func byTopic(partitions []Partition) map[string][]int32 {
	topics := map[string][]int32{}
	for _, p := range partitions {
		topics[p.Topic] = append(topics[p.Topic], p.Number)
	}
	return topics
}
