// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file checks that a partition still is the one in which a position was taken.

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// NoEpoch is the leader epoch of a position before which nothing has been read.
	NoEpoch = -1
	// topicNote precedes the topic's ID in the metadata of a group's offset.
	topicNote = "gust-topic-id="
)

// Position is a place in a partition. An offset alone would also match a topic that was created again, or truncated and filled again.
type Position struct {
	// Next is the offset to read, and Epoch is the leader epoch of the record before it.
	Next  int64
	Epoch int32
	Topic TopicID
}

// Recreated reports whether two IDs of one topic name are known to differ.
func Recreated(was, is TopicID) bool { return was != is && was != TopicID{} && is != TopicID{} }

func topicOfNote(note *string) (id TopicID) {
	if note != nil {
		text, ok := strings.CutPrefix(*note, topicNote)
		if data, err := hex.DecodeString(text); ok && err == nil && len(data) == len(id) {
			id = TopicID(data)
		}
	}
	return id
}

// Resume returns the position at which a partition with the given topic ID and bounds continues. If that is not the offset of at, the
// error wraps [ErrOutOfRange].
func Resume(ctx context.Context, client *kgo.Client, p Partition, at Position, id TopicID, b Bounds) (Position, error) {
	first := Position{b.First, NoEpoch, id}
	if Recreated(at.Topic, id) {
		return first, fmt.Errorf("the topic %q was deleted and created again, so the offset %d of %v has no meaning: %w", p.Topic, at.Next, p, ErrOutOfRange)
	}
	if at.Topic = id; at.Next <= b.First {
		at.Epoch = NoEpoch // the brokers forget the epochs of removed records
	}
	if at.Epoch != NoEpoch {
		epoch, end, err := epochEnd(ctx, client, p, at.Epoch)
		switch {
		case err != nil:
			return at, fmt.Errorf("check the leader epoch of %v: %w", p, err)
		case end < 0:
			at.Epoch = NoEpoch
		case end < at.Next || epoch < at.Epoch:
			if end < at.Next {
				first.Next = max(end, b.First)
			}
			return first, fmt.Errorf("%v was truncated, and has lost records before the offset %d that were read: %w", p, at.Next, ErrOutOfRange)
		}
	}
	if err := b.Check(p, at.Next); err != nil {
		return first, err
	}
	return at, nil
}

// epochEnd returns a partition's latest leader epoch up to a given one, and the offset at which it ends, or -1 if the brokers cannot say.
func epochEnd(ctx context.Context, client *kgo.Client, p Partition, upTo int32) (epoch int32, end int64, err error) {
	request := &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
		Topic: p.Topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: p.Number, CurrentLeaderEpoch: -1, LeaderEpoch: upTo}},
	}}}
	end = -1
	err = Retry(ctx, func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			if supported, err := Supports(ctx, client, kmsg.OffsetForLeaderEpoch); !supported {
				return err
			}
			return err
		}
		if response.Version < 3 { // older brokers serve this request only to each other
			return nil
		}
		if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return errLeftOut
		}
		found := &response.Topics[0].Partitions[0]
		epoch, end = found.LeaderEpoch, found.EndOffset
		return kerr.ErrorForCode(found.ErrorCode)
	})
	return epoch, end, err
}
