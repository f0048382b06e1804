// SPDX-License-Identifier: Apache-2.0

// This file asks the brokers for one spout's partitions, its committed offsets and the partitions' ends.

package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/internal/kafkaclient"
)

// partitions are numbers by topic.
type partitions map[string][]int32

type partition struct {
	topic  string
	number int32
}

// found collects the offsets of answers, and the first fault.
type found struct {
	offsets map[partition]int64
	err     error
}

func (f *found) add(topic string, number int32, offset int64, code int16) {
	if f.offsets == nil {
		f.offsets = map[partition]int64{}
	}
	if f.offsets[partition{topic, number}] = offset; f.err == nil {
		f.err = kerr.ErrorForCode(code)
	}
}

// offsets tries the seeds in turn, until one has listed the partitions.
func (s *spout) offsets(ctx context.Context) (_ Topics, first error) {
	for i, seed := range s.seeds {
		topics, final, err := s.offsetsFrom(ctx, seed, i == len(s.seeds)-1)
		if final {
			return topics, err
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// offsetsFrom gives a seed that is not the last a third of the remaining time for its first answer, since a machine that is down says nothing.
func (s *spout) offsetsFrom(ctx context.Context, seed string, last bool) (_ Topics, final bool, _ error) {
	client, err := s.client(ctx, seed)
	if err != nil {
		return nil, false, err
	}
	defer client.Close()
	own, cancel := ctx, func() {}
	if end, ok := ctx.Deadline(); ok && !last {
		own, cancel = context.WithTimeout(ctx, time.Until(end)/3)
	}
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	for _, topic := range s.topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	metadata, err := request.RequestWith(own, client)
	if err != nil {
		_, refused := errors.AsType[*kerr.Error](err) // The other seeds would say the same, and count a wrong password again.
		return nil, refused, describe(own, seed, err)
	}
	topics := Topics{}
	all, err := partitionsOf(metadata, s.topics)
	if err != nil || len(all) == 0 {
		return topics, true, err
	}
	var commits, ends found
	if err = s.commits(ctx, client, all, &commits); err == nil { // They are read first, so that none lies beyond its end.
		err = s.ends(ctx, client, all, &ends)
	}
	if err != nil {
		return nil, true, describe(ctx, seed, err)
	}
	return topics, true, join(topics, all, commits, ends)
}

// join takes only what was asked for.
func join(into Topics, asked partitions, commits, ends found) error {
	for topic, numbers := range asked {
		into[topic] = map[int32]Offsets{}
		for _, number := range numbers {
			committed, hasCommit := commits.offsets[partition{topic, number}]
			head, hasHead := ends.offsets[partition{topic, number}]
			if !hasCommit || !hasHead {
				return fmt.Errorf("the brokers left out partition %d of %s", number, topic)
			}
			into[topic][number] = Offsets{Committed: committed, Head: head, Lag: head - committed}
		}
	}
	return nil
}

func partitionsOf(answer *kmsg.MetadataResponse, asked []string) (partitions, error) {
	all, reachable := partitions{}, map[int32]bool{}
	for _, b := range answer.Brokers {
		reachable[b.NodeID] = isAddress(net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
	}
	for _, t := range answer.Topics {
		if t.Topic == nil || !slices.Contains(asked, *t.Topic) || t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			continue
		}
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return nil, fmt.Errorf("topic %s: %w", *t.Topic, err)
		}
		for _, p := range t.Partitions {
			if !reachable[p.Leader] {
				return nil, fmt.Errorf("partition %d of %s has no leader", p.Partition, *t.Topic)
			}
			all[*t.Topic] = append(all[*t.Topic], p.Partition)
		}
	}
	return all, nil
}

func (s *spout) commits(ctx context.Context, client *kgo.Client, of partitions, into *found) error {
	request := &kmsg.OffsetFetchRequest{Group: s.group}
	for topic, numbers := range of {
		request.Topics = append(request.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic, Partitions: numbers})
	}
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	into.err = kerr.ErrorForCode(answer.ErrorCode)
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			into.add(t.Topic, p.Partition, p.Offset, p.ErrorCode)
		}
	}
	return into.err
}

func (s *spout) ends(ctx context.Context, client *kgo.Client, of partitions, into *found) error {
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = s.isolation
	for topic, numbers := range of {
		t := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for _, number := range numbers {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = number, kafkaclient.Latest
			t.Partitions = append(t.Partitions, p)
		}
		request.Topics = append(request.Topics, t)
	}
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			into.add(t.Topic, p.Partition, p.Offset, p.ErrorCode)
		}
	}
	return into.err
}
