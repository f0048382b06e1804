// SPDX-License-Identifier: Apache-2.0

package kafka

// This file reads the partitions of one task.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

const (
	positionVersion = 2
	// noEnd is the end of a partition in a source that is not bounded.
	noEnd = -1
)

// position is what a checkpoint has of a partition. Its encoding is the version and then the fields, in big-endian order.
type position struct {
	Next, End int64
	Topic     kafkaclient.TopicID
	// Epoch is the leader epoch of the record before Next. Version 1 lacks it.
	Epoch int32
}

func (p *position) inLog() kafkaclient.Position {
	return kafkaclient.Position{Next: p.Next, Epoch: p.Epoch, Topic: p.Topic}
}

func decodePosition(data []byte) (p position, err error) {
	if len(data) > 0 && data[0] == 1 {
		data = slices.Concat([]byte{positionVersion}, data[1:], []byte{0xff, 0xff, 0xff, 0xff})
	}
	if len(data) != 1+binary.Size(p) || data[0] != positionVersion {
		return p, errors.New("its position in the checkpoint is damaged, or was written by a newer version of gust")
	}
	_, err = binary.Decode(data[1:], binary.BigEndian, &p)
	return p, err
}

type reader[T any] struct {
	source   *source[T]
	log      *zap.Logger
	consumer *kafkaclient.Consumer
	stop     func()
	report   func(error)
	ctx      context.Context //nolint:containedctx // it interrupts Assign, which takes none
	// ids, bounds and starts describe the task's partitions as Open found them, so that Assign waits for a broker only at the start.
	ids    map[kafkaclient.Partition]kafkaclient.TopicID
	bounds map[kafkaclient.Partition]kafkaclient.Bounds
	starts map[kafkaclient.Partition]int64
	queues map[string]*kafkaclient.Queue
}

func (s *source[T]) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[T], error) {
	report := reporter(ctx, task)
	consumer, err := kafkaclient.NewConsumer(kafkaclient.ConsumerConfig{
		Cluster: s.cluster, Group: s.group, Recycle: true, Wake: task.Wake, Warn: report,
	})
	if err != nil {
		return nil, err
	}
	r := &reader[T]{source: s, log: task.Log, report: report, ctx: ctx, consumer: consumer, queues: map[string]*kafkaclient.Queue{}}
	if err := consumer.Link.Probe(ctx); err != nil {
		consumer.Close()
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { consumer.Run(ctx) })
	r.stop = func() {
		cancel()
		wg.Wait()
		consumer.Close()
	}
	if err := r.survey(ctx, task); err != nil {
		r.stop()
		return nil, err
	}
	return r, nil
}

// survey finds the task's partitions and their offsets.
func (r *reader[T]) survey(ctx context.Context, task dataflow.Task) (err error) {
	s, client := r.source, r.consumer.Client
	if r.ids, err = kafkaclient.Partitions(ctx, client, s.topics); err != nil {
		return err
	}
	s.remember(r.ids)
	var own []kafkaclient.Partition
	for p := range r.ids {
		if p.Rank()%uint64(task.Count) == uint64(task.Index) {
			own = append(own, p)
		}
	}
	// The ends are read first. A partition that then has no record from the start time on had none before its end either.
	if r.bounds, err = kafkaclient.BoundsOf(ctx, client, own); err != nil || s.start < 0 {
		return err
	}
	return kafkaclient.Retry(ctx, func(ctx context.Context) (err error) {
		r.starts, err = kafkaclient.Offsets(ctx, client, own, s.start)
		return err
	})
}

func (r *reader[T]) Assign(split dataflow.Split, stored []byte) (dataflow.SplitReader[T], error) {
	cut := strings.LastIndexByte(split.ID, '-')
	number, err := strconv.ParseInt(split.ID[cut+1:], 10, 32)
	if err != nil || cut < 0 {
		return nil, dataflow.Halt(fmt.Errorf("%q is not the name of a partition", split.ID))
	}
	p := kafkaclient.Partition{Topic: split.ID[:cut], Number: int32(number)}
	s := &partitionReader[T]{sourceOptions: &r.source.sourceOptions, report: r.report}
	if !r.source.marksTombstones {
		s.warnOfTombstones = sync.OnceFunc(func() {
			r.log.Warn("decoding tombstones as empty values; "+tombstoneAdvice, zap.Stringer("partition", p))
		})
	}
	s.format, s.schemas = r.source.formatFor(p.Topic, &s.current)
	if stored == nil {
		if s.position, err = r.firstPosition(p, split.Added); err != nil {
			return nil, err
		}
	} else if s.position, err = decodePosition(stored); err != nil {
		return nil, dataflow.Halt(fmt.Errorf("continue %v: %w", p, err))
	} else if !kafkaclient.Selects(r.source.topics, p.Topic) {
		r.log.Warn("ending a partition whose topic the source no longer lists", zap.Stringer("partition", p))
		s.End = s.Next
		return s, nil
	} else if _, exists := r.ids[kafkaclient.Partition{Topic: p.Topic}]; !exists && kafkaclient.IsPattern(r.source.topics) {
		return r.assignDeleted(p, stored)
	} else if err := r.verify(p, &s.position); err != nil {
		return nil, err
	}
	if !r.source.bounded {
		s.End = noEnd
	} else if s.End == noEnd {
		s.End = r.bounds[p].End
	}
	s.queue = r.consumer.Add(p, s.inLog(), r.bounds[p].High)
	r.queues[split.ID] = s.queue
	return s, nil
}

// firstPosition returns the start of a partition that no checkpoint has. One that was created after Open starts at 0.
func (r *reader[T]) firstPosition(p kafkaclient.Partition, added bool) (position, error) {
	at := position{Next: r.bounds[p].First, End: noEnd, Topic: r.ids[kafkaclient.Partition{Topic: p.Topic}], Epoch: kafkaclient.NoEpoch}
	if offset, ok := r.starts[p]; ok && offset >= 0 && !added {
		at.Next = offset
	} else if r.source.start != kafkaclient.Earliest && !added {
		at.Next = r.bounds[p].End
	}
	if r.source.start != kafkaclient.Latest || added {
		return at, nil
	}
	earlier, _ := r.source.latest.LoadOrStore(p.String(), at)
	at, _ = earlier.(position)
	err := r.verify(p, &at)
	return at, err
}

// verify checks that a partition can continue at a position from a checkpoint, and moves the position if the user has allowed that.
func (r *reader[T]) verify(p kafkaclient.Partition, at *position) error {
	bounds, exists := r.bounds[p]
	if !exists {
		// A broker that has just started may not know the partition yet, so this does not halt the job.
		return fmt.Errorf("the checkpoint has a position in %v, but the topic has no such partition; was it created again? "+
			"If it was deleted for good, leave it out of the source's topics", p)
	}
	next, err := kafkaclient.Resume(r.ctx, r.consumer.Client, p, at.inLog(), r.ids[p], bounds)
	if at.Next, at.Epoch, at.Topic = next.Next, next.Epoch, next.Topic; !errors.Is(err, kafkaclient.ErrOutOfRange) {
		return err
	}
	if !r.source.skipRemoved {
		return removed(err)
	}
	r.report(fmt.Errorf("continuing at the offset %d: %w", at.Next, err))
	at.End = min(at.End, bounds.End)
	return nil
}

func removed(err error) error {
	return dataflow.Halt(fmt.Errorf("%w; to continue with the records that are left, add the option kafka.SkipRemoved", err))
}

func (r *reader[T]) Committed(positions map[string][]byte) error {
	for id, stored := range positions {
		r.source.latest.Delete(id)
		at, err := decodePosition(stored)
		if queue := r.queues[id]; queue != nil && err == nil {
			queue.Commit(at.Next, at.Epoch)
		}
	}
	return nil
}

func (r *reader[T]) Close() error {
	r.stop()
	return nil
}

type partitionReader[T any] struct {
	position
	*sourceOptions

	// queue is nil if the partition was ended by Assign.
	queue  *kafkaclient.Queue
	format dataflow.Format[T]
	// warnOfTombstones is nil if the format marks them.
	warnOfTombstones func()
	// fetched has the records that were taken from the queue and not read yet.
	fetched []*kgo.Record
	current *kgo.Record
	// schemas is nil unless the format uses a registry, and reportedAt is the time of the last report that the registry has failed.
	schemas    schemaReader
	report     func(error)
	reportedAt time.Time
}

func (s *partitionReader[T]) Read(out *dataflow.Output[T]) error {
	for room := max(out.Room(), 1); room > 0 && !s.ended(); {
		if len(s.fetched) == 0 {
			var err error
			if s.fetched, err = s.queue.Take(); errors.Is(err, kafkaclient.ErrOutOfRange) && !s.skipRemoved {
				return removed(err)
			} else if err != nil {
				return err // with SkipRemoved, the rollback leads to verify
			}
			if len(s.fetched) == 0 {
				s.passGap()
				break
			}
		}
		r := s.fetched[0]
		if s.End != noEnd && r.Offset >= s.End {
			s.Next, s.Epoch = s.End, kafkaclient.NoEpoch
			break
		}
		if s.current = r; !r.Attrs.IsControl() && s.awaitsSchema(out, r.Value) {
			break
		}
		switch {
		case r.Attrs.IsControl():
		case r.Value != nil:
			out.Decode(s.format, r.Value, r.Offset, r.Timestamp)
			room--
		case !s.skipTombstones:
			if s.warnOfTombstones != nil {
				s.warnOfTombstones()
			}
			out.Decode(tombstoneFormat[T]{s.format}, nil, r.Offset, r.Timestamp)
			room--
		}
		s.Next, s.Epoch, s.fetched = r.Offset+1, r.LeaderEpoch, s.fetched[1:]
		r.Recycle()
	}
	if out.SetBacklog(s.Backlog()); s.ended() {
		if s.fetched = nil; s.queue != nil {
			s.queue.Stop()
		}
		out.End()
	}
	return nil
}

// passGap advances over the offsets at the end of the partition whose records compaction has removed.
func (s *partitionReader[T]) passGap() {
	next, drained := s.queue.Drained()
	if s.End != noEnd {
		next = min(next, s.End)
	}
	if drained && next > s.Next {
		s.Next = next
		s.Epoch = kafkaclient.NoEpoch
	}
}

// Yield is called when the partition is skipped because it is ahead of others in event time. A pause drops what the client has buffered.
func (s *partitionReader[T]) Yield(long bool) {
	if long {
		s.queue.Suspend()
	}
}

func (s *partitionReader[T]) Staleness() time.Duration { return s.queue.Staleness() }

func (s *partitionReader[T]) Backlog() int64 {
	if !s.ended() && s.Staleness() >= kafkaclient.OutageAfter {
		return dataflow.Unreachable
	}
	if s.End != noEnd {
		return max(s.End-s.Next, 0)
	}
	return max(s.queue.End()-s.Next, 0)
}

func (s *partitionReader[T]) ended() bool { return s.End != noEnd && s.Next >= s.End }

func (s *partitionReader[T]) Position() ([]byte, error) {
	return binary.Append([]byte{positionVersion}, binary.BigEndian, &s.position)
}
