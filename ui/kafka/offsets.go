// SPDX-License-Identifier: Apache-2.0

// This file asks for one spout: a seed who has what, the group's coordinator for commits, each leader for the ends of its partitions.

package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"
)

const (
	// leadersAtOnce is how many connections a spout has.
	leadersAtOnce = 4
	mostLeaders   = 256
	// latest, in place of a time, asks for a partition's end.
	latest = -1
)

// partitions are numbers by topic.
type partitions map[string][]int32

type partition struct {
	topic  string
	number int32
}

// layout says whom to ask. Leaders and coordinator are addresses.
type layout struct {
	all         partitions
	leaders     map[string]partitions
	coordinator string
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

func (s *spout) offsets(ctx context.Context) (Topics, error) {
	l, err := s.find(ctx)
	if err != nil || len(l.all) == 0 {
		return Topics{}, err
	}
	// Commits are read first, so that none lies beyond its end.
	var commits found
	if err := s.visit(ctx, l.coordinator, func(b *broker) error { return s.commits(b, l.all, &commits) }); err != nil {
		return nil, err
	}
	var mu sync.Mutex
	topics := Topics{}
	for topic := range l.all {
		topics[topic] = map[int32]Offsets{}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(leadersAtOnce)
	for address, own := range l.leaders {
		group.Go(func() error {
			var ends found
			if err := s.visit(ctx, address, func(b *broker) error { return s.ends(b, own, &ends) }); err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			return join(topics, own, commits, ends)
		})
	}
	return topics, group.Wait()
}

// join takes only what was asked for.
func join(into Topics, asked partitions, commits, ends found) error {
	for topic, numbers := range asked {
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

// find asks the seeds in turn. Each but the last has a third of the time that is left, since a machine that is down says nothing.
func (s *spout) find(ctx context.Context) (l layout, first error) {
	for i, seed := range s.seeds {
		own, cancel := ctx, func() {}
		if end, ok := ctx.Deadline(); ok && i < len(s.seeds)-1 {
			own, cancel = context.WithTimeout(ctx, time.Until(end)/3)
		}
		err := s.visit(own, seed, func(b *broker) (err error) {
			l, err = s.layout(b)
			return err
		})
		if cancel(); err == nil {
			return l, nil
		}
		if _, answered := errors.AsType[*kerr.Error](err); answered { // the others would say the same, and count a wrong password again
			return l, err
		}
		if first == nil {
			first = err
		}
	}
	return l, first
}

func (s *spout) layout(b *broker) (layout, error) {
	request, answer := &kmsg.MetadataRequest{}, &kmsg.MetadataResponse{}
	for _, topic := range s.topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	if err := b.call(request, answer, 4, 8); err != nil { // before version 4 asking would create a topic
		return layout{}, err
	}
	l, err := layoutOf(answer, s.topics)
	if err != nil || len(l.all) == 0 {
		return l, err
	}
	var coordinator kmsg.FindCoordinatorResponse
	if err := b.call(&kmsg.FindCoordinatorRequest{CoordinatorKey: s.group}, &coordinator, 0, 2); err != nil {
		return l, err
	}
	if err := kerr.ErrorForCode(coordinator.ErrorCode); err != nil {
		return l, fmt.Errorf("find the group's coordinator: %w", err)
	}
	if l.coordinator = addressOf(coordinator.Host, coordinator.Port); !isAddress(l.coordinator) {
		return l, errNotKafka
	}
	return l, nil
}

func addressOf(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

func layoutOf(answer *kmsg.MetadataResponse, asked []string) (layout, error) {
	l, addresses := layout{all: partitions{}, leaders: map[string]partitions{}}, map[int32]string{}
	for _, b := range answer.Brokers {
		addresses[b.NodeID] = addressOf(b.Host, b.Port)
	}
	for _, t := range answer.Topics {
		if t.Topic == nil || !slices.Contains(asked, *t.Topic) || t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			continue
		}
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return l, fmt.Errorf("topic %s: %w", *t.Topic, err)
		}
		for _, p := range t.Partitions {
			address := addresses[p.Leader]
			if !isAddress(address) {
				return l, fmt.Errorf("partition %d of %s has no leader", p.Partition, *t.Topic)
			}
			if l.leaders[address] == nil {
				l.leaders[address] = partitions{}
			}
			l.all[*t.Topic] = append(l.all[*t.Topic], p.Partition)
			l.leaders[address][*t.Topic] = append(l.leaders[address][*t.Topic], p.Partition)
		}
	}
	if len(l.leaders) > mostLeaders {
		return l, fmt.Errorf("the partitions have more than %d leaders", mostLeaders)
	}
	return l, nil
}

func (s *spout) commits(b *broker, of partitions, into *found) error {
	request, answer := &kmsg.OffsetFetchRequest{Group: s.group}, &kmsg.OffsetFetchResponse{}
	for topic, numbers := range of {
		request.Topics = append(request.Topics, kmsg.OffsetFetchRequestTopic{Topic: topic, Partitions: numbers})
	}
	if err := b.call(request, answer, 2, 5); err != nil {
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

func (s *spout) ends(b *broker, of partitions, into *found) error {
	request, answer := kmsg.NewPtrListOffsetsRequest(), &kmsg.ListOffsetsResponse{}
	request.IsolationLevel = s.isolation
	for topic, numbers := range of {
		t := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for _, number := range numbers {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = number, latest
			t.Partitions = append(t.Partitions, p)
		}
		request.Topics = append(request.Topics, t)
	}
	if err := b.call(request, answer, 2, 5); err != nil {
		return err
	}
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			into.add(t.Topic, p.Partition, p.Offset, p.ErrorCode)
		}
	}
	return into.err
}
