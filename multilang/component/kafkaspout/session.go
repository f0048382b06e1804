// SPDX-License-Identifier: Apache-2.0

package kafkaspout

// This file does a task's work that waits for the brokers, on goroutines of its own: it finds the partitions and their first offsets.

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/kafkaclient"
)

// session is one consumer. After an error of the consumer, the spout replaces the session and continues from the group's offsets.
type session struct {
	consumer *kafkaclient.Consumer
	// found delivers the partitions that are ready to be read, and problems the errors to report.
	found    chan *partition
	problems chan error
	stop     func()
}

// startSession starts to read the partitions of the task.
func (s *spout) startSession() (*session, error) {
	n := &session{found: make(chan *partition, 64), problems: make(chan error, 16)}
	var err error
	n.consumer, err = kafkaclient.NewConsumer(kafkaclient.ConsumerConfig{
		Cluster: s.Cluster, Group: s.Group, CommitEvery: commitEvery, Wake: func() {}, Warn: n.warn,
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { n.consumer.Run(ctx) })
	wg.Go(func() {
		taken := map[kafkaclient.Partition]kafkaclient.TopicID{}
		for {
			if err := s.discover(ctx, n, taken); err != nil && ctx.Err() == nil {
				n.warn(err)
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(s.discoverEvery):
			}
		}
	})
	n.stop = func() {
		cancel()
		wg.Wait()
		n.consumer.Close()
	}
	return n, nil
}

// warn drops the error if many are waiting, which happens while the spout is deactivated.
func (n *session) warn(err error) {
	select {
	case n.problems <- err:
	default:
	}
}

// discover starts the task's partitions that are not in taken, and adds them there.
func (s *spout) discover(ctx context.Context, n *session, taken map[kafkaclient.Partition]kafkaclient.TopicID) error {
	client := n.consumer.Client
	if err := n.consumer.Link.Probe(ctx); err != nil {
		return err
	}
	all, err := kafkaclient.Partitions(ctx, client, kafkaclient.Topics(s.Topics))
	if err != nil {
		return err
	}
	if s.original == nil {
		s.original = all
	}
	var fresh []kafkaclient.Partition
	for p, id := range all {
		was, ok := taken[p]
		if kafkaclient.Recreated(was, id) {
			n.consumer.Fail(fmt.Errorf("the topic %q was deleted and created again", p.Topic))
			return nil
		}
		if !ok && p.Rank()%s.count == s.index {
			fresh = append(fresh, p)
		}
	}
	offsets, err := kafkaclient.Committed(ctx, client, s.Group, fresh)
	if err != nil {
		return err
	}
	bounds, err := kafkaclient.BoundsOf(ctx, client, fresh)
	if err != nil {
		return err
	}
	starts := map[kafkaclient.Partition]kafkaclient.Position{}
	for p, b := range bounds {
		at, committed := offsets[p]
		if !committed {
			at = kafkaclient.Position{Next: b.First, Epoch: kafkaclient.NoEpoch}
			if id, original := s.original[p]; original && s.Latest && id == all[p] {
				at.Next = b.End
			}
		}
		start, err := kafkaclient.Resume(ctx, client, p, at, all[p], b)
		switch {
		case err == nil:
		case !errors.Is(err, kafkaclient.ErrOutOfRange):
			return err
		case s.SkipRemoved || kafkaclient.Recreated(at.Topic, all[p]): // Kafka itself deletes a group's offsets with their topic
			n.warn(fmt.Errorf("continuing at the offset %d: %w", start.Next, err))
		default:
			n.warn(fmt.Errorf("%w; set SkipRemoved, or reset the offset of the group %q", err, s.Group))
			continue
		}
		starts[p] = start
	}
	// The first offsets are committed before any tuple is emitted. Otherwise a task that crashes early would choose a later end.
	if err := kafkaclient.Retry(ctx, func(ctx context.Context) error { return kafkaclient.Commit(ctx, client, s.Group, starts) }); err != nil {
		return err
	}
	for p, at := range starts {
		queue := n.consumer.Add(p, at, bounds[p].High)
		queue.Commit(at.Next, at.Epoch)
		taken[p] = at.Topic
		select {
		case n.found <- &partition{queue: queue}:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
